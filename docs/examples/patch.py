# Runs a command that patches and reboots a machine, for each node in turn: python3 patch.py ./patch.sh
import os
import subprocess
import sys

from skep_api import mutate

# This request does not wait. If the maintenance is refused, the first START fails.
maintenance = mutate(
    "rollMaintenance", "id", selector={"all": True}, graceful=True, withCommands=True, proceed="REBOOT",
    reason="patch.py", requireSuccess=False, waitSeconds=0,
)["id"]


def report(command, **values):
    fields = "startedNode { nodeId hostname address }"
    return mutate("proceedMaintenance", fields, operation=maintenance, command=command, **values)["startedNode"]


while node := report("START"):
    env = {**os.environ, "SKEP_NODE": node["hostname"], "SKEP_NODE_ADDRESS": node["address"] or ""}
    if subprocess.run(sys.argv[1:], env=env).returncode not in (0, 255):
        report("FAILED", nodes=[node["nodeId"]])
        sys.exit(f"{node['hostname']} stays drained. See: skep maintenance show")
    report("DONE", nodes=[node["nodeId"]])
