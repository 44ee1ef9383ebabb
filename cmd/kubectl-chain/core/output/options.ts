import type { OutputOptions } from './print.ts';

/** kubectl's own flags, for commands that use the API server. They are passed on to kubectl. */
export interface KubectlOptions {
  readonly kubeconfig?: string;
  readonly context?: string;
  readonly cluster?: string;
  readonly user?: string;
  readonly as?: string;
  readonly asGroup?: readonly string[];
  readonly asUid?: string;
  readonly asUserExtra?: readonly string[];
  readonly token?: string;
  readonly username?: string;
  readonly password?: string;
  readonly server?: string;
  readonly tlsServerName?: string;
  readonly certificateAuthority?: string;
  readonly clientCertificate?: string;
  readonly clientKey?: string;
  readonly insecureSkipTlsVerify?: boolean;
  readonly disableCompression?: boolean;
  readonly cacheDir?: string;
  readonly requestTimeout?: string;
}

/** Flags that every command has. */
export interface GlobalOptions extends KubectlOptions {
  readonly v?: string;
  readonly chain?: string;
  readonly chainNamespace?: string;
  readonly endpoint?: readonly string[];
  readonly caBundle?: string;
  readonly maxAge?: string;
  readonly clusterName?: string;
}

export interface ListOptions extends GlobalOptions, OutputOptions {
  readonly namespace?: string;
  readonly allNamespaces?: boolean;
  readonly watch?: boolean;
}

export interface KeyOptions extends GlobalOptions {
  readonly key?: string;
  readonly passphraseFile?: string;
}

export interface SigningOptions extends KeyOptions {
  readonly yes?: boolean;
  readonly dryRun?: boolean;
  readonly reason?: string;
  readonly output?: string;
}
