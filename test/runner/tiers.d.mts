/** The types of `tiers.mjs`, as far as its tests need them. */
export const LONG_PARTS: Readonly<Record<string, readonly { readonly command: readonly string[] }[]>>;
