// The filter above a table: a search field, and groups such as `Problems 2`. Both are stored in the URL.
import { type ReactNode, useMemo } from 'react';
import { Choice } from './field.tsx';
import { useDebouncedQueryParam, useQueryParam } from './use-query-param.ts';

export type FilterGroup<Item> = { id: string; title: string; includes: (item: Item) => boolean };

const noGroups: readonly never[] = [];

/** Whether the text contains every word of the query, ignoring case. */
export const matchesQuery = (text: string, query: string): boolean => {
  const lower = text.toLowerCase();
  return query
    .toLowerCase()
    .split(/\s+/)
    .every((word) => lower.includes(word));
};

/**
 * @param getSearchText returns the text by which a row can be found. Like `groups`, it must be a constant
 * outside the component.
 * @returns the matching rows and the filter controls.
 */
export const useFilter = <Item,>({
  items,
  getSearchText,
  groups = noGroups,
  placeholder,
  end,
}: {
  items: readonly Item[];
  getSearchText: (item: Item) => string;
  groups?: readonly FilterGroup<Item>[];
  placeholder: string;
  end?: ReactNode;
}): { filteredItems: readonly Item[]; filter: ReactNode } => {
  const [text, setText] = useDebouncedQueryParam('text');
  const [groupId, setGroupId] = useQueryParam('show');
  const group = groups.find(({ id }) => id === groupId);
  // Both are memoized because they are expensive with a thousand rows and do not change with each keystroke.
  const texts = useMemo(() => items.map((item) => getSearchText(item).toLowerCase()), [items, getSearchText]);
  const counts = useMemo(() => groups.map(({ includes }) => items.filter(includes).length), [items, groups]);
  const words = text.toLowerCase().split(/\s+/).filter(Boolean);
  const filteredItems =
    words.length === 0 && !group
      ? items
      : items.filter(
          (item, index) =>
            (!group || group.includes(item)) && words.every((word) => texts[index]?.includes(word)),
        );
  const filter = (
    <search className="tools">
      <input
        type="search"
        data-page-filter
        aria-label={placeholder}
        placeholder={placeholder}
        value={text}
        onChange={({ currentTarget: { value } }) => setText(value)}
      />
      {groups.length > 0 && (
        <Choice
          label="Show"
          value={group?.id ?? ''}
          onChange={(id) => setGroupId(id || null)}
          choices={[
            ['', `All ${items.length}`],
            ...groups
              .map(({ id, title }, index) => [id, title, counts[index] ?? 0] as const)
              .filter(([id, , count]) => count > 0 || id === groupId)
              .map(([id, title, count]) => [id, `${title} ${count}`] as const),
          ]}
        />
      )}
      <span className="end small" role="status">
        {filteredItems.length === items.length
          ? end
          : filteredItems.length > 0
            ? `${filteredItems.length} of ${items.length}`
            : 'Nothing matches'}
      </span>
    </search>
  );
  return { filteredItems, filter };
};
