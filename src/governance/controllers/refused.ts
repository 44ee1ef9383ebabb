/** Tells a controller's writes from a deployer's, for the node and the plugin alike. No rule of the chain depends on it. */
import type { ChangeAttributes } from '../../types/change.ts';
import { isDeployer } from '../accounts.ts';
import { HELM_RELEASE } from '../rights.ts';

/** A new workload or a new image, which is what votes are for. */
export const isDeployersWrite = ({
  operation,
  group,
  resource,
  subresource,
  paths,
  owner,
  generatedName,
}: ChangeAttributes): boolean =>
  (group === 'apps' || resource === 'cronjobs') &&
  subresource === '' &&
  owner === undefined &&
  !generatedName &&
  (operation === 'CREATE' || paths.some((path) => path.endsWith('/image')));

/** Whether an exemption is the right answer to this refusal, provided that a controller sent the request. */
export const isRoutineWrite = (write: ChangeAttributes): boolean =>
  !isDeployer(write.user) && !isDeployersWrite(write) && write.secretType !== HELM_RELEASE;
