// The overview when no cluster exists yet. It guides the user from adding a host to creating a swarm.
import { Link } from 'wouter';
import { LinkButton } from '../ui/button.tsx';
import { Page } from '../ui/page.tsx';
import '../style/guide.css';

export const FirstStart = () => (
  <Page
    documentTitle="Overview"
    title="Connect your first machine"
    text="If it is in a swarm, you will see that swarm here. If it is in none, you can create one."
  >
    <ol className="guide">
      <li data-n="1">
        <h2>Add a host</h2>
        <p className="quiet">
          Paste one line on the machine. It installs an agent; your tasks are not touched.
        </p>
        <LinkButton href="/hosts/add" variant="main" icon="plus">
          Add a host
        </LinkButton>
      </li>
      <li data-n="2">
        <h2>Create a swarm, or find yours</h2>
        <p className="quiet">
          Skep finds a swarm when you add one of its managers. To create one, open the host on the page{' '}
          <Link href="/hosts">Hosts</Link>.
        </p>
      </li>
    </ol>
  </Page>
);
