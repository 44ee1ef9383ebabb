/** Finds the YAML that kustomize will parse for a directory. Remote bases are left out, because only kubectl fetches them. */
import { readFileSync, realpathSync, statSync, type Stats } from 'node:fs';
import { isAbsolute, join, sep } from 'node:path';
import { isMap, isScalar, isSeq } from 'yaml';
import { ChainError } from '../../../../../src/errors/chain-error.ts';
import { DOCUMENTS_MAX } from '../../../../../src/files/limits.ts';
import { lineAt } from '../../../../../src/files/text.ts';
import { AliasBudget, parseLimited, resolveAliases } from '../../../../../src/files/yaml-limits.ts';
import { readText } from '../../terminal/files.ts';
import { refusalIn, type ManifestDocument } from './document.ts';

const NAMES = ['kustomization.yaml', 'kustomization.yml', 'Kustomization'];
/** Fields whose texts are paths, or YAML of their own. Kustomize ignores the case of their names. */
const YAML_FIELDS =
  /^(?:resources|bases|components|crds|configurations|paths?|patch|patches|patchesStrategicMerge|jsonOp|targetFilePath)$/iu;
/** The YAML of these fields configures a plugin, and can have the fields above. */
const PLUGIN_FIELDS = /^(?:generators|transformers|validators)$/iu;

interface Context {
  /** The directory against which paths are resolved. */
  readonly folder: string;
  /** The real paths of the kustomizations that led here. */
  readonly parents: readonly string[];
  /** Set if the YAML configures plugins of the kustomization in this directory. */
  readonly pluginFolder?: string | undefined;
}

/**
 * Calls `onFile` before a file is read, and `onText` for each file and each inline patch before it is parsed. A base is visited each time that it is
 * used, because kustomize expands it each time. Kustomize itself reports missing files and cycles. Throws CLI_FILE.
 */
export function visitKustomization(
  top: string,
  onFile: (file: string) => void,
  onText: (text: ManifestDocument) => void,
): void {
  let files = 0;
  visitFolder({ folder: top, parents: [] });

  function visitFolder({ folder, parents, pluginFolder }: Context): void {
    const file = NAMES.map((name) => join(folder, name)).find((path) => statOf(path)?.isFile());
    if (file === undefined || parents.includes(realpathSync(folder))) return;
    visitFields(read(file), { folder, parents: [...parents, realpathSync(folder)], pluginFolder });
  }

  function read(file: string): ManifestDocument {
    if (++files > DOCUMENTS_MAX)
      throw new ChainError('CLI_FILE', { file: top, reason: `it uses more than the limit of ${DOCUMENTS_MAX} files` });
    onFile(file);
    const whole = { file, line: 1, text: readText(file) };
    const documents = whole.text.split(/^---/m).filter((text) => /^ *[^#\s]/m.test(text));
    if (documents.length > 1 && readFileSync(file).includes(0)) {
      const reason = 'kustomize reads only the first document of a file in UTF-16: save it in UTF-8';
      throw new ChainError('CLI_FILE', { file, reason });
    }
    onText(whole);
    return whole;
  }

  function visitFields({ file, line, text }: ManifestDocument, context: Context): void {
    const refusal = refusalIn({ file, line, text });
    const visit = (node: unknown, field: string): void => {
      if (isMap(node)) for (const { key, value } of node.items) visit(value, String(key));
      if (isSeq(node)) for (const item of node.items) visit(item, field);
      const isPlugin = PLUGIN_FIELDS.test(field);
      if (!isScalar(node) || !(isPlugin || YAML_FIELDS.test(field))) return;
      // The text of a block begins in the line after its header.
      const first = line + lineAt(text, node.range?.[0] ?? 0) - (node.type?.startsWith('BLOCK') === true ? 0 : 1);
      visitEntry(
        { file, line: first, text: String(node) },
        isPlugin ? { ...context, pluginFolder: context.folder } : context,
      );
    };
    for (const document of parseLimited(text, () => undefined, refusal)) {
      const [error] = document.errors;
      if (error !== undefined) throw refusal(error.pos[0], error.message);
      resolveAliases(document, new AliasBudget(), refusal);
      visit(document.contents, '');
    }
  }

  function visitEntry(entry: ManifestDocument, context: Context): void {
    const { folder, parents, pluginFolder } = context;
    const path = isAbsolute(entry.text) ? entry.text : join(folder, entry.text);
    const found = statOf(path);
    if (found?.isDirectory() === true) return visitFolder({ ...context, folder: path });
    // Like kustomize, we read no file outside the directory.
    const isFile = found?.isFile() === true && realpathSync(path).startsWith(join(realpathSync(folder), sep));
    const whole = isFile ? read(path) : entry;
    if (!isFile) onText(entry);
    if (pluginFolder !== undefined) visitFields(whole, { folder: pluginFolder, parents });
  }
}

/** An inline patch may be too long for a path, which is an error of its own. */
function statOf(path: string): Stats | undefined {
  try {
    return statSync(path);
  } catch {
    return undefined;
  }
}
