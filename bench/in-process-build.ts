// Builds the bundles that `startInProcessAgent` loads. In tests, Vitest's global setup does that.
export const buildInProcessBundles = async (): Promise<void> => {
  const { setup } = await import(new URL('../lab/inside/build.mjs', import.meta.url).href);
  await setup();
};
