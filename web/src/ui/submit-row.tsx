// The main button of a page. While it is disabled, the reason is written next to it.
import type { ComponentProps } from 'react';
import { Button } from './button.tsx';

export const SubmitRow = (button: ComponentProps<typeof Button>) => (
  <div className="acts">
    <Button {...button} />
    {button.disabledReason && <span className="small quiet">{button.disabledReason}.</span>}
  </div>
);
