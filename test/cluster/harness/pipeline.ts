import { mkdirSync, mkdtempSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'vitest';
import { runCommand, type CommandResult } from '../../../tools/playground/run-command.ts';
import type { World } from './with-playground.ts';

export const TIMEOUT_MS = 400_000;
const POLL_MS = 300;
const GUIDES = ['guides/gitops', 'guides/helm', 'reference/tools']
  .map((page) => readFileSync(join(import.meta.dirname, `../../../docs/${page}.md`), 'utf8'))
  .join('\n');

/** The first block of commands, or in this language, under a heading of the tools' guides. */
export function recipe(heading: string, language = ''): string {
  const [, section = ''] = GUIDES.split(`# ${heading}\n`);
  const block = section.matchAll(/^```(\w*)\n(.*?)^```$/gms).find(([, tag]) => tag === language)?.[2];
  if (block === undefined) throw new Error(`no guide has the recipe "${heading}"`);
  return block;
}

/** A checkout, and a shell with the key and the kube context of one person. Pipelines that run at the same time need different people. */
export class Pipeline {
  readonly dir: string;
  readonly person: string;
  readonly #world: World;

  constructor(world: World, person: string, programs: Readonly<Record<string, string>> = {}) {
    this.#world = world;
    this.person = person;
    this.dir = mkdtempSync(join(world.playground.dir, 'pipeline-'));
    this.write('context.yaml', { apiVersion: 'v1', kind: 'Config', 'current-context': person });
    mkdirSync(join(this.dir, 'bin'));
    for (const [name, program] of Object.entries(programs)) symlinkSync(program, join(this.dir, 'bin', name));
  }

  write(file: string, ...documents: readonly (object | string)[]): void {
    const path = join(this.dir, file);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, documents.map((one) => (typeof one === 'string' ? one : JSON.stringify(one))).join('\n---\n'));
  }

  run(script: string, key = this.person): Promise<CommandResult> {
    const { env } = this.#world.playground;
    const own = {
      PATH: `${join(this.dir, 'bin')}:${env['PATH']}`,
      KUBECONFIG: `${join(this.dir, 'context.yaml')}:${env['KUBECONFIG']}`,
      KUBECTL_CHAIN_KEY: key,
      HOME: this.dir,
    };
    return runCommand('sh', ['-ec', script], { cwd: this.dir, env: { ...env, ...own }, timeoutMs: TIMEOUT_MS });
  }

  /** Returns the output. */
  async passes(script: string): Promise<string> {
    const { code, shown } = await this.run(script);
    expect(code, shown).toBe(0);
    return shown;
  }

  /** The script must succeed, and open exactly one proposal, which is approved meanwhile. */
  async oneRound(
    script: string,
    beforeVotes?: () => Promise<void>,
  ): Promise<{ readonly id: number; readonly shown: string }> {
    const { committee } = this.#world;
    const seen = new Set(await committee.liveProposals());
    const voters = committee.people.filter((one) => one !== this.person).slice(0, 2);
    const ids: number[] = [];
    const running = this.run(script);
    let result: CommandResult | undefined;
    while (result === undefined) {
      result = await Promise.race([running, sleep(POLL_MS, undefined)]);
      for (const id of (await committee.liveProposals()).filter((one) => !seen.has(one))) {
        seen.add(id);
        if ((await committee.proposal(id)).requester.member !== this.person) continue;
        ids.push(id);
        await beforeVotes?.();
        await committee.approve(id, voters);
      }
    }
    expect([result.code, ids.length], result.shown).toEqual([0, 1]);
    return { id: ids[0] as number, shown: result.shown };
  }
}

export const manifest = (apiVersion: string, kind: string, metadata: object, content: object = {}): object => ({
  apiVersion,
  kind,
  metadata,
  ...content,
});

export const deployment = (namespace: string, labels: object, image = 'web:1'): object =>
  manifest(
    'apps/v1',
    'Deployment',
    { name: 'web', namespace },
    {
      spec: {
        selector: { matchLabels: labels },
        template: { metadata: { labels }, spec: { containers: [{ name: 'web', image }] } },
      },
    },
  );

export const job = (metadata: object, image: string): object =>
  manifest('batch/v1', 'Job', metadata, {
    spec: { template: { spec: { restartPolicy: 'Never', containers: [{ name: 'main', image }] } } },
  });

/** Of the kind Pool; `properties` are those of its spec, by version. The first version is stored. */
export function poolDefinition(group: string, versions: Readonly<Record<string, object>>): object {
  const served = Object.entries(versions).map(([name, properties], i) => ({
    ...{ name, served: true, storage: i === 0 },
    schema: { openAPIV3Schema: { type: 'object', properties: { spec: { type: 'object', properties } } } },
  }));
  const spec = { group, scope: 'Namespaced', names: { plural: 'pools', kind: 'Pool' }, versions: served };
  return manifest('apiextensions.k8s.io/v1', 'CustomResourceDefinition', { name: `pools.${group}` }, { spec });
}
