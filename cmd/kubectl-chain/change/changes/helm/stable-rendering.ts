/**
 * Helm 4 parses and prints what a post-renderer returns, with another library than the one that reads manifests. That drops annotations that are an
 * alias, changes the line breaks of some block scalars, and turns an empty value in braces into an empty text.
 */
import { isScalar, parseAllDocuments, stringify, visit } from 'yaml';
import type { JsonObject } from '../../../../../src/types/json.ts';
import type { KubeApi } from '../../../core/cluster/kube-api.ts';
import { objectsIn } from '../../../core/prediction/helm-release.ts';

/** JSON leaves these as they are, but Go's YAML refuses them, or takes them for line breaks. */
const UNESCAPED = /[\u007f-\u009f\u2028\u2029\ufeff\ufffe\uffff]/g;

/** The same objects, in a form that survives this. Only fragile documents are rewritten, so that `helm get manifest` stays readable. */
export async function stableRendering(kube: KubeApi, stream: string): Promise<string> {
  const documents = stream.split(/^(?=---\s)/m);
  const { plain = [], fragile = [] } = Object.groupBy(documents, (text) => (isFragile(text) ? 'fragile' : 'plain'));
  // kubectl reads them as Helm does without a post-renderer, and as the prediction did.
  const objects = await objectsIn(kube, fragile.join(''));
  return [...plain, ...objects.map(quotedDocument)].join('');
}

function isFragile(text: string): boolean {
  // The parser reports a repeated key as an error, while Helm takes the last value.
  return parseAllDocuments(text).some((document) => {
    let isFound = document.errors.length > 0;
    visit(document, {
      Alias() {
        isFound = true;
      },
      Map(_key, { flow, items }) {
        isFound ||=
          flow === true && items.some(({ value }) => value === null || (isScalar(value) && value.value === null));
      },
      Scalar(_key, { type, range, value }) {
        const isLiteral = (): boolean =>
          /^\|-?\s/.test(text.slice(range?.[0], range?.[1])) && /^\S/.test(String(value));
        isFound ||= value === '<<' || (type?.startsWith('BLOCK') === true && !isLiteral());
      },
    });
    return isFound;
  });
}

/** Each text is quoted, because the parsers disagree about words such as `on` and `0o14`. */
function quotedDocument(object: JsonObject): string {
  const text = stringify(object, {
    compat: 'yaml-1.1',
    aliasDuplicateObjects: false,
    defaultKeyType: 'PLAIN',
    defaultStringType: 'QUOTE_DOUBLE',
    doubleQuotedAsJSON: true,
  });
  return `---\n${text.replace(UNESCAPED, (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`)}`;
}
