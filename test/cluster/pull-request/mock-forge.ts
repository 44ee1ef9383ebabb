import Fastify from 'fastify';

export const [HEAD, MERGED] = ['a'.repeat(40), 'b'.repeat(40)];
export const [PROJECT, FORK] = [1, 2];
const GITHUB_STATUSES_MAX = 1_000;

interface Status {
  readonly sha: string;
  readonly state: string;
  readonly context: string;
  readonly pipeline_id?: number;
  readonly ref?: string;
}

/** Pull request 1, on the routes of GitHub and GitLab that the example calls, with their documented limits. */
export class MockForge {
  url = '';
  readonly statuses: Status[] = [];
  /** The inputs of the pipelines that were started. */
  readonly started: unknown[] = [];
  comment: string | undefined;
  pipeline = { id: 7, project_id: PROJECT, sha: HEAD };
  readonly #kind: 'github' | 'gitlab';
  readonly #app = Fastify();

  constructor(kind: 'github' | 'gitlab', oidcToken: string) {
    this.#kind = kind;
    if (kind === 'github') this.#github(oidcToken);
    else this.#gitlab();
    this.#app.post<{ Params: { sha: string }; Body: Status }>('/statuses/:sha', async ({ params, body }, reply) => {
      const status = { ...body, sha: params.sha };
      const code = this.#answerTo(status);
      if (code === 201) this.statuses.push(status);
      return reply.code(code).send({});
    });
  }

  async start(): Promise<void> {
    this.url = await this.#app.listen({ host: '127.0.0.1', port: 0 });
  }

  stop(): Promise<void> {
    return this.#app.close();
  }

  #answerTo({ sha, state, pipeline_id: pipelineId, ref }: Status): number {
    if (this.#kind === 'github') return this.statuses.length < GITHUB_STATUSES_MAX ? 201 : 422;
    const { pipeline } = this;
    if (state === 'failure' || (state === 'pending' && this.statuses.at(-1)?.state === state)) return 400;
    // No branch of the project has the commit of a fork.
    if (pipelineId === undefined) return pipeline.project_id === FORK && ref === undefined ? 404 : 201;
    return pipelineId === pipeline.id && pipeline.project_id === PROJECT && pipeline.sha === sha ? 201 : 404;
  }

  #github(oidcToken: string): void {
    const repo = { id: PROJECT };
    this.#pull('/pulls', () => ({
      number: 1,
      state: 'open',
      title: 'Tea',
      html_url: `${this.url}/pull/1`,
      base: { ref: 'main', repo },
      head: { sha: HEAD, repo },
    }));
    this.#comments('/issues/1/comments', 'PATCH', '/issues/comments/5', { user: { login: 'bot' } });
    this.#app.get(`/commits/${HEAD}/status`, async () => ({ statuses: this.statuses.slice(-1) }));
    this.#app.get('/collaborators/bob/permission', async () => ({ permission: 'write' }));
    this.#app.get('/collaborators/mallory/permission', async () => ({ permission: 'read' }));
    this.#app.get('/oidc', async ({ url, headers }, reply) =>
      url === '/oidc?v=2&audience=cloud' && headers.authorization === 'Bearer job'
        ? { value: oidcToken }
        : reply.code(403).send({}),
    );
  }

  #gitlab(): void {
    this.#pull('/merge_requests', () => ({
      iid: 1,
      state: 'opened',
      title: 'Tea',
      web_url: `${this.url}/merge_requests/1`,
      target_branch: 'main',
      sha: HEAD,
      source_project_id: this.pipeline.project_id,
      target_project_id: PROJECT,
      head_pipeline: this.pipeline,
    }));
    this.#comments('/merge_requests/1/notes', 'PUT', '/merge_requests/1/notes/5', { author: { username: 'bot' } });
    this.#app.get(`/repository/commits/${MERGED}`, async () => ({ parent_ids: ['c'.repeat(40), HEAD] }));
    this.#app.get<{ Params: { sha: string } }>('/repository/commits/:sha/statuses', async ({ params }) =>
      this.statuses
        .map(({ state, context, ...rest }, id) => ({ ...rest, id, status: state, name: context }))
        .filter(({ sha }) => sha === params.sha),
    );
    this.#app.post<{ Body: { inputs?: unknown } }>('/pipeline', async ({ body }, reply) => {
      if ('variables' in body)
        return reply.code(400).send({ message: 'Insufficient permissions to set pipeline variables' });
      return { id: this.started.push(body.inputs) };
    });
  }

  #pull(path: string, pull: () => object): void {
    this.#app.get(path, async () => [pull()]).get(`${path}/1`, async () => pull());
  }

  #comments(path: string, editMethod: string, editPath: string, author: object): void {
    this.#app.get(path, async () => (this.comment === undefined ? [] : [{ id: 5, body: this.comment, ...author }]));
    for (const [method, url] of [
      ['POST', path],
      [editMethod, editPath],
    ] as const)
      this.#app.route<{ Body: { body: string } }>({
        method,
        url,
        handler: async ({ body }) => ({ body: (this.comment = body.body) }),
      });
  }
}
