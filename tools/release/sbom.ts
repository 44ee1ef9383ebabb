/** The software bill of materials, in CycloneDX 1.6. It has no timestamp or serial number, so that a second build gives the same bytes. */
import { version } from '../../src/version.ts';

/** Third-party software, in the fields of CycloneDX. */
export interface Component {
  readonly type: 'library' | 'application';
  readonly name: string;
  readonly version?: string;
  readonly purl: string;
  readonly cpe?: string;
  readonly licenses?: readonly [{ readonly expression: string }];
  readonly hashes?: readonly { readonly alg: 'SHA-512'; readonly content: string }[];
}

export interface ReleaseFile {
  readonly name: string;
  readonly sha256: string;
  readonly components: readonly Component[];
}

/** `ecosystem` is the type of the package URL, with its namespace if that is not part of the name. */
export function library(ecosystem: string, name: string, version: string, qualifiers = ''): Component {
  const path = name.split('/').map(encodeURIComponent).join('/');
  return {
    type: 'library',
    name,
    version,
    purl: `pkg:${ecosystem}/${path}@${encodeURIComponent(version)}${qualifiers}`,
  };
}

/** The release depends on its files, and each file on what it contains. */
export function sbom(files: readonly ReleaseFile[]): string {
  const purlsOf = (components: readonly Component[]) => [...new Set(components.map(({ purl }) => purl))].toSorted();
  const all = files.flatMap(({ components }) => components);
  const release = 'kubectl-chain';
  const document = {
    bomFormat: 'CycloneDX',
    specVersion: '1.6',
    version: 1,
    metadata: {
      component: {
        'bom-ref': release,
        type: 'application',
        name: release,
        version,
        licenses: [{ expression: 'Apache-2.0' }],
      },
    },
    components: [
      ...files.map(({ name, sha256 }) => ({
        'bom-ref': name,
        type: 'file',
        name,
        hashes: [{ alg: 'SHA-256', content: sha256 }],
      })),
      ...purlsOf(all).map((purl) => ({ 'bom-ref': purl, ...all.find((component) => component.purl === purl) })),
    ],
    dependencies: [
      { ref: release, dependsOn: files.map(({ name }) => name) },
      ...files.map(({ name, components }) => ({ ref: name, dependsOn: purlsOf(components) })),
    ],
  };
  return `${JSON.stringify(document, null, 2)}\n`;
}
