/** How `propose govern` and `init --govern` learn what the user wants. */
import type { SigningOptions } from '../../core/output/options.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import type { TemplateMode } from './store-templates.ts';
import type { RoleOptions } from '../../../../src/review/configuration/clusters/roles.ts';
import { kubeContext } from '../../core/cluster/kubeconfig.ts';

export interface GovernOptions extends SigningOptions, RoleOptions {
  readonly mode?: 'enforce' | 'warn';
  readonly exempt?: readonly string[];
  readonly deployer?: readonly string[];
  readonly allow?: readonly string[];
  readonly cover?: readonly string[];
  readonly templates?: TemplateMode;
  /** False removes the pattern. */
  readonly requireReason?: string | false;
  readonly passkeys?: string;
}

export const hasApiServer = ({ env }: Terminal, options: SigningOptions): boolean =>
  kubeContext(env, options).server !== '' || env['KUBERNETES_SERVICE_HOST'] !== undefined;

export const mayAsk = (terminal: Terminal, { yes, dryRun }: SigningOptions): boolean =>
  terminal.isInteractive && yes !== true && dryRun !== true;
