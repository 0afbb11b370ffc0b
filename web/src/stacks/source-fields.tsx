// The parts of the stack editor below the file: variables, and one row for each file that the stack refers to.
import { Button } from '../ui/button.tsx';
import { TextField } from '../ui/field.tsx';
import { Section } from '../ui/page.tsx';
import type { OpenedStack } from './open-stack.ts';
import { type FileReference, matchAttachments } from './references.ts';
import { type Attachment, readAttachment } from './source.ts';

export const FileButton = ({
  text,
  label,
  isMultiple = false,
  onChoose,
}: {
  text: string;
  label?: string;
  isMultiple?: boolean;
  onChoose: (files: File[]) => void;
}) => (
  <label className="b">
    {text}
    <input
      type="file"
      className="sr"
      aria-label={label}
      multiple={isMultiple}
      onChange={({ currentTarget }) => {
        onChoose([...(currentTarget.files ?? [])]);
        // Otherwise choosing the same file again, after it has changed, would not be noticed.
        currentTarget.value = '';
      }}
    />
  </label>
);

/** @param defaults the variables to show, with their defaults in the files. */
export const VariableFields = ({
  defaults,
  values,
  opened,
  onChange,
}: {
  defaults: ReadonlyMap<string, string | null>;
  values: Readonly<Record<string, string>>;
  opened: OpenedStack;
  onChange: (name: string, value: string) => void;
}) => (
  <Section title="Variables" text="Stored encrypted with the version.">
    <div className="variables">
      {[...defaults].map(([name, fallback]) => {
        const isSet = Object.hasOwn(values, name);
        const unsetText = `Not set${fallback === null ? '' : `, so the default applies: ${fallback || 'empty'}`}`;
        const error = opened.hiddenVariables.includes(name)
          ? 'Enter it again. It is the value of a secret or config, which Skep does not show.'
          : Object.hasOwn(opened.source.variables, name) && `${unsetText}. It had a value before.`;
        return (
          <TextField
            key={name}
            label={name}
            value={isSet ? (values[name] ?? '') : ''}
            spellCheck={false}
            hint={!isSet && unsetText}
            error={(!isSet && error) || null}
            onChange={(value) => onChange(name, value)}
          />
        );
      })}
    </div>
  </Section>
);

export const ReferencedFiles = ({
  references,
  attachments,
  opened: { source, deployedPaths },
  isPlanValid,
  onAdd,
  onRemove,
}: {
  references: readonly FileReference[];
  attachments: readonly Attachment[];
  opened: OpenedStack;
  /** A valid plan needs no further file, for example because the secret exists. */
  isPlanValid: boolean;
  onAdd: (added: Attachment[]) => void;
  onRemove: (attachment: Attachment) => void;
}) => {
  const matched = matchAttachments(references, attachments);
  const used = new Set(matched.values());
  const unused = attachments.filter((attachment) => !used.has(attachment) && !attachment.isStored);
  const prefix = `${source.folder.replace(/\/$/, '')}/`;
  const upload = (files: File[], path?: string): void =>
    void Promise.all(files.map((file) => readAttachment(file, path ?? file.name))).then(onAdd);
  const renderRemove = (attachment: Attachment, name: string) => (
    <Button variant="bare" icon="close" label={`Leave out ${name}`} onClick={() => onRemove(attachment)} />
  );
  return (
    <Section
      title="Referenced files"
      text="The contents of secrets are never stored."
      end={<FileButton text="Add files" isMultiple onChoose={upload} />}
    >
      <ul className="references">
        {references.map(({ path, kind }) => {
          const name = path.startsWith(prefix) ? path.slice(prefix.length) : path;
          const attachment = matched.get(path);
          const isUploaded = attachment !== undefined && !attachment.isStored;
          const isKnown = attachment !== undefined || (kind !== 'env file' && deployedPaths.has(path));
          return (
            <li key={path} data-reference={name}>
              <span>
                <code>{name}</code> <span className="quiet">{kind}</span>
              </span>
              <span className={isUploaded ? 'busy' : isKnown || isPlanValid ? 'quiet' : 'bad'}>
                {isUploaded
                  ? 'Uploaded'
                  : isKnown
                    ? 'Unchanged'
                    : isPlanValid
                      ? 'Not needed'
                      : 'Not uploaded'}
              </span>
              <FileButton
                text={isKnown ? 'Replace' : 'Upload'}
                label={`${isKnown ? 'Replace' : 'Upload'} ${name}`}
                onChoose={(files) => upload(files, path)}
              />
              {isUploaded && renderRemove(attachment, name)}
            </li>
          );
        })}
        {unused.map((attachment) => (
          <li key={attachment.id}>
            <span>
              <code>{attachment.path}</code>
            </span>
            <span className="quiet">Not used</span>
            {renderRemove(attachment, attachment.path)}
          </li>
        ))}
      </ul>
    </Section>
  );
};
