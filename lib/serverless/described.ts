/** Attaches a description that appears in the event's JSON schema. */
import * as z from 'zod/mini';

export const described = <T extends z.core.$ZodType>(schema: T, description: string): T => {
  z.globalRegistry.add(schema, { description });
  return schema;
};
