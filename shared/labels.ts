// Converts labels between the API's list of pairs and Docker's map.

type Label = { key: string; value: string };

export const toLabelMap = (labels: readonly Label[]): Record<string, string> =>
  Object.fromEntries(labels.map(({ key, value }) => [key, value]));

export const toLabelList = (labels: Readonly<Record<string, string>>): Label[] =>
  Object.entries(labels).map(([key, value]) => ({ key, value }));
