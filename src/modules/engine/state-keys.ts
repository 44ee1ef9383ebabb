import type { StateKey } from '../../types/brand.ts';
import type { EnginePeriod, EngineReport } from './types.ts';

/** The periods that votes began, oldest first. Absent until the first move. */
export const ENGINES_KEY = 'engines' as StateKey<readonly EnginePeriod[]>;

export const engineReportKey = (org: string) => `engine-ready/${org}` as StateKey<EngineReport>;
