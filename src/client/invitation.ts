import * as z from 'zod';

/** The part of an invitation that a reader of the chain needs. The plugin's `founding/exchange.ts` has the whole format. */
const schema = z.object({
  kind: z.literal('Invitation'),
  genesis: z.string(),
  descriptors: z.array(z.string()),
  namespace: z.string(),
});

/** Undefined for the text of any other file. */
export function invitationIn(text: string): z.infer<typeof schema> | undefined {
  try {
    return schema.parse(JSON.parse(text));
  } catch {
    return undefined;
  }
}

/** The genesis in the text of an invitation or of a genesis file. */
export const genesisIn = (text: string): string => invitationIn(text)?.genesis ?? text;
