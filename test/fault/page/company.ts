import { randomUUID } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { connect, createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { stringify } from 'yaml';
import { writeMemberKey } from '../../../cmd/kubectl-chain/keys/key-files.ts';
import { linkUrl } from '../../../src/client/passkey-link.ts';
import { toBase64 } from '../../../src/codec/index.ts';
import { decodePrivateKeyPem, nativeBackend } from '../../../src/crypto/index.ts';
import { orgKey } from '../../../src/execution/state-keys.ts';
import { signTransaction } from '../../../src/ledger/index.ts';
import { linkBytes } from '../../../src/ledger/passkey-link.ts';
import { versionHash } from '../../../src/ledger/version-hash.ts';
import { proposalKey } from '../../../src/modules/proposals/state-keys.ts';
import type { Proposal } from '../../../src/modules/proposals/types.ts';
import type { Signer } from '../../../src/ports/crypto.ts';
import type { Hash, OrgId } from '../../../src/types/brand.ts';
import type { Member, Organisation } from '../../../src/types/chain.ts';
import type { ConfigChange } from '../../../src/types/config-change.ts';
import type { Payload, TxResult } from '../../../src/types/transaction.ts';
import { freePorts } from '../../../tools/control-plane/ports.ts';
import { mustRunPlugin } from '../../../tools/playground/run-plugin.ts';
import { passkeySigner } from '../../unit/crypto/passkey-signer.ts';
import { Committee } from '../harness/committee.ts';
import { Governing } from '../harness/governing.ts';
import { NodeRun } from '../harness/node-run.ts';
import { configMapReview } from '../harness/review.ts';
import { waitFor } from '../harness/wait-for.ts';
import { Browser } from './browser.ts';

export const ORIGIN = 'https://vote.alpha.example';
const org = 'alpha' as OrgId;
const TEAMS = { dev: ['bob', 'carol', 'frank'], pay: ['erin'] };
const POLICY = `apiVersion: kubectl-chain.dev/v1alpha1
kind: ChangePolicy
metadata: {name: dev}
spec:
  clusters: ["*"]
  match: [{namespaces: [dev]}]
  require: {approvers: [{teams: [dev], count: 2}], excludeAuthor: none, passkeys: 1}
`;

/** One node, whose committee is alice, and a real `chain-node page`. Two members of the team dev approve changes in its namespace. */
export class Company {
  /** The bytes that the page has sent to the node. */
  bytesToNode = 0;
  /** The next connection of the page gets no answer until this resolves. */
  holdNext: Promise<void> | undefined;
  readonly committee: Committee;
  readonly #governing: Governing;
  readonly #port: number;
  #page: NodeRun | undefined;
  readonly #wire = createServer((socket) => {
    const held = this.holdNext;
    this.holdNext = undefined;
    socket.on('error', () => undefined);
    void Promise.resolve(held).then(() => {
      const node = connect(this.committee.node(org).member.ports.api, '127.0.0.1');
      node.on('error', () => socket.destroy());
      socket.on('data', ({ length }) => (this.bytesToNode += length)).on('close', () => node.destroy());
      return socket.pipe(node).pipe(socket);
    });
  });

  private constructor(committee: Committee, port: number) {
    this.committee = committee;
    this.#governing = new Governing(committee, 20_000);
    this.#port = port;
  }

  static async found(): Promise<Company> {
    return new Company(await Committee.found(1, { profile: 'single' }), (await freePorts(1))[0] ?? 0);
  }

  /** The page is not registered yet. */
  async start(): Promise<void> {
    await this.committee.start({ alpha: { needsKeys: true } });
    await this.committee.mustChange('first');
    const { genesis, descriptor } = this.committee.node(org).files;
    await this.plugin('alice', `trust add fault --genesis ${genesis} --ca-bundle ${descriptor}`);
    const people = Object.values(TEAMS).flat();
    for (const name of [...people, 'page']) writeMemberKey(this.#keyFile(name), { name, org, roles: [] }, null);
    await this.decide([
      ...people.map((name): ConfigChange => {
        const member: Member = { name, key: this.signer(name).publicKey, roles: ['member'] };
        return { type: 'member-put', org, member, replaces: null };
      }),
      ...Object.entries(TEAMS).map(([name, members]): ConfigChange => {
        return { type: 'team-put', name, members: members.map((member) => `${org}/${member}`), replaces: null };
      }),
    ]);
    writeFileSync(this.#file('policy.yaml'), POLICY);
    const { stdout } = await this.plugin('alice', `propose policy -f ${this.#file('policy.yaml')} --yes`);
    await this.pass(Number(/proposal\/(\d+)/.exec(stdout)?.[1]));
    await new Promise<void>((resolve) => this.#wire.listen(0, '127.0.0.1', resolve));
    await this.startPage();
  }

  /** Replaces the process, if it runs. */
  async startPage(settings: object = {}): Promise<void> {
    await this.#page?.kill();
    const { genesis, descriptor } = this.committee.node(org).files;
    const endpoint = `https://127.0.0.1:${(this.#wire.address() as AddressInfo).port}`;
    const config = {
      ...{ apiVersion: 'kubectl-chain.dev/v1alpha1', kind: 'PageConfig', listen: `127.0.0.1:${this.#port}` },
      genesisFile: genesis,
      member: { org, key: this.#keyFile('page') },
      nodes: { endpoints: [endpoint], caFile: descriptor, waitMs: '55s' },
      ...settings,
    };
    writeFileSync(this.#file('page.yaml'), stringify(config));
    const page = await NodeRun.start(this.#file('page.yaml'), this.#file('page.log'), { command: 'page' });
    this.#page = page;
    const isUp = (): Promise<true | undefined> =>
      new Promise((resolve, reject) => {
        if (!page.isRunning) reject(new Error(`the page ended:\n${page.logTail}`));
        const socket = connect(this.#port, '127.0.0.1', () => resolve(socket.destroy() && true));
        socket.on('error', () => resolve(undefined));
      });
    await waitFor('the page listens', isUp);
  }

  get port(): number {
    return this.#port;
  }

  get isPageRunning(): boolean {
    return this.#page?.isRunning === true;
  }

  get pageLog(): string {
    return this.#page?.logText ?? '';
  }

  async pageIs(state: string): Promise<void> {
    const look = async () => (await this.browser('nobody').get('/healthz')).json['state'] === state || undefined;
    await waitFor(`the page is ${state}`, look);
  }

  /** `device` tells a member's passkeys apart. */
  browser(name: string, device = 'telephone', origin = ORIGIN): Browser {
    return new Browser(`http://127.0.0.1:${this.#port}`, origin, name, passkeySigner(`${name} ${device}`, origin));
  }

  signer = (name: string): Signer => decodePrivateKeyPem(readFileSync(this.#keyFile(name), 'utf8'), null);

  /** The fragment of a link. */
  link(by: string, member = by, teams: readonly string[] = [], lifeMs = 600_000, signer = this.signer(by)): string {
    const terms = { by, member, teams, notAfterMs: Date.now() + lifeMs };
    const signature = toBase64(signer.sign(linkBytes(this.committee.founded.genesisHash as Hash, org, terms)));
    return new URL(linkUrl(ORIGIN, { ...terms, signature })).hash.slice(1);
  }

  /** Does what `keys passkey` does once the codes match. Returns when the cookie of the enrolment works. */
  async confirm({ name, passkey, get }: Browser): Promise<void> {
    await this.act(name, { kind: 'passkey-add', key: passkey.publicKey });
    await waitFor(`${name} is logged in`, async () => (await get('/')).screen === 'waiting' || undefined);
  }

  async enrol(browser: Browser): Promise<void> {
    const { screen, text } = await browser.enrol(this.link(browser.name));
    if (screen !== 'enrolled') throw new Error(text);
    await this.confirm(browser);
  }

  plugin(name: string, line: string): ReturnType<typeof mustRunPlugin> {
    const env = { HOME: this.committee.dir, KUBECTL_CHAIN_KUBECTL: '/usr/bin/false' };
    return mustRunPlugin(line.split(' '), { env: { ...env, KUBECTL_CHAIN_KEY: this.#keyFile(name) } });
  }

  payload(member: string, content: object): Payload {
    const head = { v: 1, alg: 'ed25519', chain: this.committee.founded.genesisHash, notAfterMs: Date.now() + 60_000 };
    return { ...head, org, member, ...content } as Payload;
  }

  /** Sends a transaction straight to the node. */
  async act(member: string, content: object, signer = this.signer(member)): Promise<TxResult> {
    const envelope = signTransaction(this.payload(member, content), signer, nativeBackend.sha256);
    return (await this.#governing.reader.submit(envelope)).result;
  }

  proposal = (id: number): Promise<Proposal> => this.#governing.document(proposalKey(id));

  decide = (config: readonly ConfigChange[]): Promise<void> => this.#governing.decide(config);

  propose = async (config: readonly ConfigChange[]): Promise<number> =>
    (await this.#governing.propose(config)).proposal ?? 0;

  async approve(member: string, id: number): Promise<void> {
    const { termsHash } = await this.proposal(id);
    await this.act(member, { kind: 'ballot', proposal: id, sequence: 1, choice: 'approve', reason: '', termsHash });
  }

  async pass(id: number): Promise<void> {
    await this.approve('alice', id);
    await waitFor('it is executed', async () => (await this.proposal(id)).state === 'EXECUTED' || undefined);
  }

  /** What a change of this member replaces. */
  async versionOf(name: string): Promise<Hash | null> {
    const member = (await this.#governing.document<Organisation>(orgKey(org))).members.find((one) => one.name === name);
    return member ? versionHash(nativeBackend.sha256, member) : null;
  }

  async registerPage(url = ORIGIN): Promise<void> {
    const member: Member = { name: 'page', key: this.signer('page').publicKey, roles: ['page'], url };
    await this.decide([{ type: 'member-put', org, member, replaces: await this.versionOf('page') }]);
  }

  /** By default a new user, whose changes join no other proposal, creates a ConfigMap in dev. Returns the proposal of the refusal, once its vote has begun. */
  async refusedChange(name: string, greeting = 'hello', user = `user-${name}`): Promise<number> {
    const review = configMapReview(name, randomUUID(), user).replace('"hello"', JSON.stringify(greeting));
    const { message } = await this.committee.node(org).ask(review);
    const id = Number(/proposal\/(\d+)/.exec(message)?.[1]);
    if (Number.isNaN(id)) throw new Error(`no proposal: ${message}`);
    await waitFor('the vote begins', async () => (await this.proposal(id)).deadlineVotingMs ?? undefined);
    return id;
  }

  async close(): Promise<void> {
    await this.#page?.kill();
    this.#wire.close();
    this.#governing.close();
    await this.committee.close();
  }

  #file = (name: string): string => join(this.committee.dir, name);

  #keyFile = (name: string): string => this.committee.node(org).files.memberKey(name);
}
