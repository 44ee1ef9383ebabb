// Each test continues where the one before ended. The last ones list all findings, and so show that no add-on has caused one.
import './controllers.ts';
import './mutators.ts';
