import { entry } from '../define.ts';

/** Import into the store, and export from it. */
export const transferErrors = {
  DUMP_INVALID: entry<{ file: string; line: number; problem: string }>(
    400,
    (p) => `${p.file}:${p.line}: ${p.problem}`,
    'Copy the file again, byte for byte, from the machine that wrote it.',
  ),
  DUMP_HASH_MISMATCH: entry<{ file: string; expected: string; actual: string }>(
    409,
    (p) => `${p.file} has the SHA-256 ${p.actual}, but the committee agreed on ${p.expected}`,
    'Get the file that the committee voted on from another organisation.',
  ),
  DUMP_UNWRITABLE: entry<{ file: string; reason: string }>(
    500,
    (p) => `cannot write ${p.file}: ${p.reason}`,
    'Nothing was written. Choose a folder that exists, that you may write to, and that has enough space.',
  ),
} as const;
