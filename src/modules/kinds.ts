/** The rules of all modules: what a node executes. */
export * as access from './access/kinds.ts';
export * as admission from './admission/kinds.ts';
export * as amendments from './amendments/kinds.ts';
export * as baselines from './baselines/kinds.ts';
export * as clock from './clock/kinds.ts';
export * as committee from './committee/kinds.ts';
export * as emergency from './emergency/kinds.ts';
export * as engine from './engine/kinds.ts';
export * as findings from './findings/kinds.ts';
export * as gaps from './gaps/kinds.ts';
export * as metering from './metering/kinds.ts';
export * as notary from './notary/kinds.ts';
export * as proposals from './proposals/kinds.ts';
export * as receipts from './receipts/kinds.ts';
export * as store from './store/kinds.ts';
export * as tasks from './tasks/kinds.ts';
