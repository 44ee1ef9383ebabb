import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

const FILES = {
  'settings.yaml': `apiVersion: v1
kind: ConfigMap
metadata: {name: settings, namespace: dev}
data: {colour: blue}
`,
  'web.yaml': deployment('nginx:1.27'),
  'web-other-image.yaml': deployment('nginx:1.28'),
} as const;

export function deployment(image: string, namespace = 'prod-shop'): string {
  return `apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: ${namespace}}
spec:
  replicas: 2
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {containers: [{name: web, image: "${image}"}]}
`;
}

/** The manifests of the story, as files that a reader may open and change afterwards. */
export function writeManifests(dir: string): void {
  for (const [name, text] of Object.entries(FILES)) writeFileSync(join(dir, name), text);
}
