# Gives each listed node exactly these labels that start with "hw.": python3 labels.py labels.json
# The file has the form { "web-2": { "hw.disk": "ssd" }, "web-3": {} }.
import json
import sys

from skep_api import mutate

with open(sys.argv[1], "rb") as file:
    desired = json.load(file)

for node, labels in desired.items():
    operation = mutate(
        "updateNodeLabels",
        "unchanged summary",
        nodes=[node],
        set=[{"key": key, "value": value} for key, value in labels.items()],
        replace=True,
        prefix="hw.",
        reason="labels.py",
    )
    if not operation["unchanged"]:
        print(operation["summary"])
