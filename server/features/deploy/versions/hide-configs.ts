// Removes the contents of configs from a version, for callers without the permission config:reveal.
import { parseDocument, visit } from 'yaml';
import { isObject } from '../../../../shared/json.ts';
import type { VersionContent, VersionSource } from '../../../swarm/versions/version.ts';

/** A required variable, so that deploying the text fails instead of replacing the config with a placeholder. */
// biome-ignore lint/suspicious/noTemplateCurlyInString: this is the variable syntax of stack files.
const placeholder = '"${HIDDEN_CONFIG:?reading this config needs the permission config:reveal}"';

/** Replaces every scalar that is the `content` of a config, also where an alias or a merge key supplies it. */
const hideInlineContent = (text: string): string => {
  // An escape sequence could spell the key.
  if (!/content|\\[xuU\r\n]/.test(text)) return text;
  const document = parseDocument(text, { merge: true, uniqueKeys: false });
  const { configs } = Object(document.toJS({ maxAliasCount: -1 }));
  const contents = new Set(
    Object.values(isObject(configs) ? configs : {}).map((item) => Object(item).content),
  );
  let [result, position] = ['', 0];
  visit(document, {
    Scalar: (key, { value, range }) => {
      if (key === 'key' || value === null || !range || !contents.has(value)) return;
      const [start, end] = range;
      result += `${text.slice(position, start)}${placeholder}${text[end - 1] === '\n' ? '\n' : ''}`;
      position = end;
    },
  });
  return result + text.slice(position);
};

export type VisibleFile = VersionSource['files'][number] & { isRedacted?: boolean };

const hideInFile = ({ name, content }: VisibleFile): VisibleFile => {
  try {
    const visible = hideInlineContent(content);
    return { name, content: visible, isRedacted: visible !== content };
  } catch {
    return { name, content: '', isRedacted: true };
  }
};

export const hideConfigContents = (content: VersionContent): VersionContent => {
  const { configs, source } = content;
  const contents = new Set(configs.map(({ data }) => data));
  return {
    ...content,
    configs: configs.map((config) => ({ ...config, data: null })),
    source: source && {
      ...source,
      files: source.files.map(hideInFile),
      attachments: source.attachments.map((file) =>
        file.kind === 'CONFIG' ? { ...file, content: null } : file,
      ),
      variables: source.variables.map(({ name, value }) => ({
        name,
        value: value !== null && contents.has(Buffer.from(value).toString('base64')) ? null : value,
      })),
    },
  };
};
