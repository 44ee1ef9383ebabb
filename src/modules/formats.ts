/** The formats of all modules: what every reader of the log loads. */
export * as access from './access/formats.ts';
export * as admission from './admission/formats.ts';
export * as amendments from './amendments/formats.ts';
export * as baselines from './baselines/formats.ts';
export * as clock from './clock/formats.ts';
export * as committee from './committee/formats.ts';
export * as emergency from './emergency/formats.ts';
export * as engine from './engine/formats.ts';
export * as findings from './findings/formats.ts';
export * as gaps from './gaps/formats.ts';
export * as metering from './metering/formats.ts';
export * as notary from './notary/formats.ts';
export * as proposals from './proposals/formats.ts';
export * as receipts from './receipts/formats.ts';
export * as store from './store/formats.ts';
export * as tasks from './tasks/formats.ts';
