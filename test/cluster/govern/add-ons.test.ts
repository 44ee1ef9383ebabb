// Each test continues where the one before ended. The last ones list all findings, and so show that no add-on has caused one.
import './add-ons/controllers.ts';
import './add-ons/mutators.ts';
