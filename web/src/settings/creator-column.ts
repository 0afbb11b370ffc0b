// The column that names who created an object.
import type { Column } from '../ui/table.tsx';

export const creatorColumn: Column<{ createdBy: { name: string } | null }> = {
  title: 'Created by',
  cell: ({ createdBy }) => createdBy?.name,
  sortValue: ({ createdBy }) => createdBy?.name ?? '',
  breakpoint: 'm',
};
