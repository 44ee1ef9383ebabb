/** A failure whose message is meant for the reader. The status is 0 if the server did not state one. */
export class Failure extends Error {
  readonly status: number;

  constructor(message: string, status = 0) {
    super(message);
    this.status = status;
  }
}

const TIMEOUT_MS = 60_000;
const NO_ANSWER = 'The page did not answer. Check your connection, and try again.';

/**
 * Returns the server's JSON, or one of its screens. Unlike `fetch`, XMLHttpRequest lets the browser parse a document, so the script never turns a
 * string into markup, and the content security policy can forbid that altogether.
 */
export function request<Answer>(path: string, body?: object): Promise<Answer> {
  return new Promise((resolve, reject) => {
    const http = new XMLHttpRequest();
    http.open(body === undefined ? 'GET' : 'POST', path);
    http.timeout = TIMEOUT_MS;
    http.onreadystatechange = () => {
      if (http.readyState !== XMLHttpRequest.HEADERS_RECEIVED) return;
      http.responseType = http.getResponseHeader('content-type')?.startsWith('text/html') ? 'document' : 'json';
    };
    http.onloadend = () => {
      const answer = http.response as Document | { message?: string } | null;
      // An Ingress answers with a document of its own when the server is down.
      const isScreen = answer instanceof Document && answer.getElementById('screen') !== null;
      if (isScreen) resolve(answer as Answer);
      else if (!answer || answer instanceof Document) reject(new Failure(NO_ANSWER));
      else if (http.status === 200) resolve(answer as Answer);
      else reject(new Failure(answer.message ?? NO_ANSWER, http.status));
    };
    if (body !== undefined) http.setRequestHeader('content-type', 'application/json');
    http.send(body && JSON.stringify(body));
  });
}
