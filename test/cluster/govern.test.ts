/** Governed namespaces. These scenarios share one playground, and run in this order. */

import './govern/shared-playground.ts';
// First: it needs a time in which no policy governs mutators.
import './govern/mutators.ts';
// Before other scenarios add resources for which it has no sample.
import './govern/every-verb.ts';
import './govern/proposals.ts';
import './govern/baseline.ts';
import './govern/command.ts';
import './govern/argo-cd.ts';
// Late: it stops the chain, which leaves a gap.
import './govern/evictions.ts';
import './govern/exemptions.ts';
