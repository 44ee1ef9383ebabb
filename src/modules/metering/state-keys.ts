import type { StateKey } from '../../types/brand.ts';
import type { ScheduledTariff, Meter, WindowReadings, Statement, Remarks } from './types.ts';

/** Absent while the cluster is not metered. */
export const tariffsKey = (cluster: string) => `tariffs/${cluster}` as StateKey<readonly ScheduledTariff[]>;
export const meterKey = (cluster: string) => `meter/${cluster}` as StateKey<Meter>;
export const readingsKey = (cluster: string, windowFromMs: number) =>
  `readings/${cluster}/${windowFromMs}` as StateKey<WindowReadings>;
export const statementKey = (cluster: string, period: string) =>
  `statement/${cluster}/${period}` as StateKey<Statement>;
export const remarksKey = (cluster: string, period: string) => `remarks/${cluster}/${period}` as StateKey<Remarks>;
