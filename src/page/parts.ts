import type { FastifyReply } from 'fastify';
import type { PageChain } from './chain.ts';
import type { Limits } from './limits.ts';
import type { ReviewThreads } from './review-threads.ts';
import type { Seals } from './seals.ts';
import type { Sessions } from './sessions.ts';
import type { Screen } from './views/screen.ts';

/** What the routes work with. */
export interface Parts {
  readonly chain: PageChain;
  readonly seals: Seals;
  readonly sessions: Sessions;
  readonly limits: Limits;
  readonly reviews: ReviewThreads;
  /** Answers with a screen, or with HTML that a thread has rendered. */
  readonly show: (reply: FastifyReply, screen: Screen | string) => FastifyReply;
}
