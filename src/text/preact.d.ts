/** The part of Preact that we use. Its own types would replace Node's streams and keys with a browser's in every file, so tsconfig.json points here. */

export interface VNode {
  readonly type: unknown;
}

export type ComponentChildren = VNode | string | number | boolean | undefined | readonly ComponentChildren[];

export const Fragment: unique symbol;

export function h(type: string | typeof Fragment, attributes: object | null, ...children: ComponentChildren[]): VNode;
