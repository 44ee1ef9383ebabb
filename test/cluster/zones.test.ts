/** A gate with `failClosed: governed`. These scenarios share one playground, and run in this order. */

import './zones/shared-playground.ts';
import './zones/open-route.ts';
import './zones/gaps.ts';
import './zones/votes.ts';
