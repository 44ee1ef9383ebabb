import { existsSync, readFileSync } from 'node:fs';
import type { EngineName } from '../../src/types/chain.ts';
import { writeFileAtomically } from '../control-plane/files.ts';
import { withLock } from '../control-plane/lock.ts';
import { isAlive, type ProcessIdentity } from '../control-plane/process.ts';
import type { PlaygroundLayout } from './layout.ts';
import { COMPANY, type HookGroup, type Profile } from './organisations.ts';

export interface ProgramState {
  readonly args: readonly string[];
  readonly logFile: string;
  readonly process?: ProcessIdentity;
}

export interface Member {
  readonly org: string;
  /** Also the name of a user of the cluster, and of its kube context. */
  readonly person: string;
}

export interface NodeState extends ProgramState, Member {
  readonly ports: { readonly peer: number; readonly api: number; readonly metrics: number; readonly webhook: number };
  /** Its number, if the company began with the option `replicas`. */
  readonly replica?: number;
  /** It was told to stop, so the Services give it no new connections. */
  readonly isEnding?: boolean;
  /** Only if the chain takes the place of etcd. */
  readonly storePorts?: { readonly api: number; readonly peer: number };
  /** Of its CometBFT, if the playground began with that engine. */
  readonly enginePort?: number;
}

export interface HookState extends ProgramState, HookGroup {
  readonly port: number;
  /** The host name of the Service through which the API server calls it. Without one, it calls 127.0.0.1. */
  readonly service?: string;
  /** The secret end of its URL. Without one, the API server presents a client certificate. */
  readonly pathSecret?: string;
  /** The only replicas that get its connections. */
  readonly only?: readonly number[];
}

export interface PageState extends ProgramState {
  readonly url: string;
}

export const CONTROL_PLANES = ['api', 'full'] as const;
export type ControlPlane = (typeof CONTROL_PLANES)[number];

export const STORES = ['etcd', 'chain'] as const;
export type Store = (typeof STORES)[number];

export const ENGINES: readonly EngineName[] = ['embedded', 'cometbft'];

/** Content of `playground.json`: everything that a later process needs to inspect, disturb and stop it. */
export interface PlaygroundState {
  readonly version: 1;
  /** False until `up` has succeeded. */
  readonly ready: boolean;
  readonly detached: boolean;
  /** The nodes answer only to a key of the chain, as on hosts. Otherwise 127.0.0.1 stands for a port-forward. */
  readonly needsKeys?: boolean;
  /** `init` created it. */
  readonly isCompany?: true;
  readonly profile: Profile;
  readonly controlPlane: ControlPlane;
  readonly chainName: string;
  readonly genesisHash: string;
  /** The one published address of the API of all replicas. Only with the option `replicas`. */
  readonly apiPort?: number;
  readonly nodes: readonly NodeState[];
  readonly hooks: readonly HookState[];
  /** The voting page, once the members have voted for it. */
  readonly page?: PageState;
}

export function hasState(layout: PlaygroundLayout): boolean {
  return existsSync(layout.stateFile);
}

/** @throws Error if there is no playground in the directory. */
export function readState(layout: PlaygroundLayout): PlaygroundState {
  if (!hasState(layout)) throw new Error(`no playground in ${layout.dir}; to create one: up --dir ${layout.dir}`);
  return JSON.parse(readFileSync(layout.stateFile, 'utf8')) as PlaygroundState;
}

export function writeState(layout: PlaygroundLayout, state: PlaygroundState): void {
  writeFileAtomically(layout.stateFile, `${JSON.stringify(state, null, 2)}\n`);
}

/** Reads, changes and writes the state while no other process does this. */
export function updateState(
  layout: PlaygroundLayout,
  change: (state: PlaygroundState) => PlaygroundState | Promise<PlaygroundState>,
): Promise<PlaygroundState> {
  return withLock(layout.lockFile, async () => {
    const state = await change(readState(layout));
    writeState(layout, state);
    return state;
  });
}

export function isRunning(program: ProgramState | undefined): boolean {
  return program?.process !== undefined && isAlive(program.process);
}

export function membersOf({ nodes, isCompany }: Pick<PlaygroundState, 'nodes' | 'isCompany'>): readonly Member[] {
  const colleagues = isCompany ? COMPANY.colleagues.map((person) => ({ org: COMPANY.name, person })) : [];
  return [...nodes.filter(({ replica = 0 }) => replica === 0), ...colleagues];
}

export function storeOf({ nodes }: Pick<PlaygroundState, 'nodes'>): Store {
  return nodes[0]?.storePorts === undefined ? 'etcd' : 'chain';
}

/** The one that `up` was told. A vote may have moved the chain since. */
export function engineOf({ nodes }: Pick<PlaygroundState, 'nodes'>): EngineName {
  return nodes[0]?.enginePort === undefined ? 'embedded' : 'cometbft';
}

export function withNode(state: PlaygroundState, index: number, change: Partial<NodeState>): PlaygroundState {
  return { ...state, nodes: state.nodes.map((node, i) => (i === index ? { ...node, ...change } : node)) };
}

export function withHook(state: PlaygroundState, index: number, change: Partial<HookState>): PlaygroundState {
  return { ...state, hooks: state.hooks.map((hook, i) => (i === index ? { ...hook, ...change } : hook)) };
}
