"""A job's work that logs its event."""

import json


def handler(event: object, _context: object) -> None:
    print(json.dumps(event), flush=True)
