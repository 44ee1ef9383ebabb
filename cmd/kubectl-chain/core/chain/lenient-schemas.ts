/** Schemas for what a node says about itself. They never fail, because a node of another release, or a faulty one, must still be listed. */
import * as z from 'zod';

export const text = z.string().catch('');
export const texts = z.array(text).catch([]);
export const count = z.number().catch(0);
export const flag = (otherwise: boolean) => z.boolean().catch(otherwise);
export const orNull = <T>(schema: z.ZodType<T>) => schema.nullable().catch(null);

/** Leaves out the items that are no objects. */
export const objects = <Shape extends z.ZodRawShape>(shape: Shape) =>
  z
    .array(orNull(z.object(shape)))
    .transform((items) => items.filter((item) => item !== null))
    .catch([]);
