// Follows the rotations of a secret or config. A rotation keeps the old version, so its name stays valid.

type Version = { name: string; rotationOf?: string | null | undefined };

/** Returns the earliest version that descends from `name` by one or more rotations and is in use. */
export const findSuccessorInUse = <Item extends Version>(
  name: string,
  all: readonly Item[],
  isInUse: (item: Item) => boolean,
): Item | undefined => {
  // The loop also visits the names that it adds.
  const names = new Set([name]);
  for (const earlier of names)
    for (const later of all.filter(({ rotationOf }) => rotationOf === earlier)) {
      if (isInUse(later)) return later;
      names.add(later.name);
    }
  return undefined;
};
