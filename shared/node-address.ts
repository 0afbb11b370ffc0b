// The address to show for a node.

type AddressedNode = { status: { address: string }; managerStatus: { address: string } | null };

/** Docker can report 0.0.0.0 for a manager, whose advertised address is then the only real one. */
export const getNodeAddress = ({ status, managerStatus }: AddressedNode): string =>
  status.address === '0.0.0.0' && managerStatus
    ? managerStatus.address.replace(/^\[|\]?:\d+$/g, '')
    : status.address;
