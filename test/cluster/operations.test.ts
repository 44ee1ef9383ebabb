/** These scenarios share one playground, because its start costs as much as each of them. They run in this order. */

import './operations/service-bindings.ts';
// Expects that no finding ever existed.
import './operations/rotation.ts';
import './operations/access.ts';
import './operations/emergency.ts';
