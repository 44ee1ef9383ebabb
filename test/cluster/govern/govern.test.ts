/** Governed namespaces. These scenarios share one playground, and run in this order. */

import './shared-playground.ts';
// First: it needs a time in which no policy governs mutators.
import './mutators.ts';
// Before other scenarios add resources for which it has no sample.
import './every-verb.ts';
import './proposals.ts';
import './baseline.ts';
import './command.ts';
// Late: it stops the chain, which leaves a gap.
import './evictions.ts';
import './exemptions.ts';
// Last: it leaves CRDs, and an account with all permissions.
import './argo-cd.ts';
