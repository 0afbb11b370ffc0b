// Icons. Their shapes are defined in the stylesheet and inherit the text colour.
export type IconName =
  | 'overview'
  | 'stacks'
  | 'services'
  | 'networks'
  | 'volumes'
  | 'secrets'
  | 'nodes'
  | 'activity'
  | 'settings'
  | 'search'
  | 'down'
  | 'right'
  | 'plus'
  | 'close'
  | 'check'
  | 'more'
  | 'copy'
  | 'pause'
  | 'play'
  | 'undo'
  | 'download'
  | 'wrap'
  | 'theme'
  | 'menu'
  | 'out'
  | 'edit'
  | 'user'
  | 'shell';

export const Icon = ({ name }: { name: IconName }) => <i className={`i i-${name}`} aria-hidden="true" />;

/** Skep's logo, a beehive. */
export const Logo = () => (
  <svg viewBox="0 0 24 24" aria-hidden="true" fill="currentColor">
    <rect x="7.5" y="2.5" width="9" height="4" rx="2" />
    <rect x="4.3" y="7.3" width="15.4" height="4" rx="2" />
    <rect x="2.8" y="12.1" width="18.4" height="4" rx="2" />
    <path d="M4 17h5v4.1H4a2 2 0 0 1-2-2v-.1a2 2 0 0 1 2-2zM15 17h5a2 2 0 0 1 2 2v.1a2 2 0 0 1-2 2h-5z" />
  </svg>
);
