/** The files that a browser loads, by their paths. Each path contains a hash of its content, so a browser may keep it for ever. */
export const ASSETS: ReadonlyMap<string, { readonly type: string; readonly text: string }> = new Map();
