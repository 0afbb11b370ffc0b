// The choice of the role in which a machine joins a swarm.
import { wholeCluster } from '../session/grants.ts';
import { usePermission } from '../session/viewer.tsx';
import { Choice } from '../ui/field.tsx';
import { type Role, roleChoices } from './roles.ts';

/** @param cluster the id of the cluster to join. */
export const JoinRoleChoice = ({
  cluster,
  value,
  onChange,
}: {
  cluster: string;
  value: Role;
  onChange: (role: Role) => void;
}) => {
  const permissionError = usePermission(wholeCluster(cluster))('node:promote');
  return (
    <div>
      <Choice
        label="Role"
        value={value}
        choices={roleChoices}
        disabledReasons={{ MANAGER: permissionError }}
        onChange={onChange}
      />
      {permissionError !== null && <p className="small quiet">Only workers can join. {permissionError}.</p>}
    </div>
  );
};
