/** Governed namespaces. These scenarios share one playground, and run in this order. */

import './shared-playground.ts';
import './proposals.ts';
import './baseline.ts';
