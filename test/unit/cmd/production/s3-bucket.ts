/** As much of S3 as rclone needs, on 127.0.0.1. As in a bucket with a KMS key, no ETag is the MD5 of the content. */
import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import http from 'node:http';
import type { AddressInfo } from 'node:net';

interface Stored {
  readonly body: Buffer;
  readonly headers: http.OutgoingHttpHeaders;
}

export interface Refusal {
  readonly status: number;
  readonly code: string;
  readonly message: string;
  /** Default: all. */
  readonly method?: string;
}

const newTag = (suffix = ''): string => `"${randomBytes(16).toString('hex')}${suffix}"`;
const ownHeaders = ({ headers }: http.IncomingMessage) =>
  Object.fromEntries(Object.entries(headers).filter(([name]) => name.startsWith('x-amz-meta-')));

export class Bucket {
  /** By key. */
  readonly objects = new Map<string, Stored>();
  /** For each body that was sent, whether it had the right Content-MD5, by which S3 refuses a damaged one. */
  readonly checked: boolean[] = [];
  refusal: Refusal | undefined;
  readonly #server = http.createServer((request, response) => void this.#answer(request, response));
  #upload = { headers: {}, parts: [] as Buffer[] };

  /** Returns its address. */
  async start(): Promise<string> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  close(): void {
    this.#server.close().closeAllConnections();
  }

  async #answer(request: http.IncomingMessage, response: http.ServerResponse): Promise<unknown> {
    const body = Buffer.concat(await request.toArray());
    const { pathname, searchParams: query } = new URL(request.url ?? '', 'http://127.0.0.1');
    const [key, { method }] = [decodeURIComponent(pathname).split('/').slice(2).join('/'), request];
    if (this.refusal !== undefined && (this.refusal.method ?? method) === method) {
      const { status, code, message } = this.refusal;
      return response.writeHead(status).end(`<Error><Code>${code}</Code><Message>${message}</Message></Error>`);
    }
    if (method === 'PUT') {
      this.checked.push(request.headers['content-md5'] === createHash('md5').update(body).digest('base64'));
      const etag = newTag();
      if (query.has('partNumber')) this.#upload.parts[Number(query.get('partNumber')) - 1] = body;
      else this.objects.set(key, { body, headers: { ...ownHeaders(request), etag } });
      return response.writeHead(200, { etag }).end();
    }
    if (method === 'POST' && query.has('uploads')) {
      this.#upload = { headers: ownHeaders(request), parts: [] };
      return response.end('<InitiateMultipartUploadResult><UploadId>1</UploadId></InitiateMultipartUploadResult>');
    }
    if (method === 'POST') {
      const { headers, parts } = this.#upload;
      const etag = newTag(`-${parts.length}`);
      this.objects.set(key, { body: Buffer.concat(parts), headers: { ...headers, etag } });
      return response.end(`<CompleteMultipartUploadResult><ETag>${etag}</ETag></CompleteMultipartUploadResult>`);
    }
    if (method === 'DELETE') return response.writeHead(this.objects.delete(key) ? 204 : 404).end();
    if (key === '') return response.end(this.#listing());
    const found = this.objects.get(key);
    if (found === undefined) return response.writeHead(404).end();
    const facts = { 'content-length': found.body.length, 'last-modified': new Date().toUTCString() };
    return response.writeHead(200, { ...found.headers, ...facts }).end(found.body);
  }

  #listing(): string {
    const entries = [...this.objects].map(
      ([key, { body, headers }]) =>
        `<Contents><Key>${key}</Key><Size>${body.length}</Size><ETag>${headers.etag}</ETag><LastModified>${new Date().toJSON()}</LastModified></Contents>`,
    );
    return `<ListBucketResult><IsTruncated>false</IsTruncated>${entries.join('')}</ListBucketResult>`;
  }
}
