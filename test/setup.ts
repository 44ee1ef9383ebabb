import * as fc from 'fast-check';
import { SEED } from './seed.ts';

fc.configureGlobal({ seed: SEED });
// With the error in the report, `npm run mutants` can tell a failed assertion from a crash.
fc.installGlobalPlugin(fc.defaultReporter({ includeErrorInReport: true }));
