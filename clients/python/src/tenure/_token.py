"""Finds a local agent's token."""

from __future__ import annotations

import os
import re
import urllib.parse


def _is_local(url):
    return urllib.parse.urlsplit(url).hostname in ("127.0.0.1", "localhost", "::1")


def token_beside(url):
    """The token of an agent on this machine, which keeps it in a file of its user; it goes to no other machine."""
    if not _is_local(url):
        return None
    try:
        with open(
            os.environ.get("TENURE_AGENT_TOKEN_FILE") or os.path.expanduser("~/.tenure/agent-token"), "rb"
        ) as file:
            # A token is visible ASCII. The rest is white space, a byte order mark, or the zero bytes of UTF-16.
            return re.sub(rb"[^!-~]", b"", file.read()).decode()
    except OSError:
        return None  # the agent has not started yet, or runs with --no-token
