"""Holds an ephemeral node and keeps writing to it: kazoo_holder.py HOSTS KEY, with LOCK_SECONDS set"""
import os
import sys
import time

from kazoo.client import KazooClient, KazooState
from kazoo.exceptions import KazooException

client = KazooClient(hosts=sys.argv[1], timeout=int(os.environ["LOCK_SECONDS"]))
client.start()
client.add_listener(lambda state: state == KazooState.LOST and os._exit(1))
path = client.create("/" + sys.argv[2], ephemeral=True)
while True:
    try:
        client.set(path, b"held")
        print("ok", flush=True)
    except KazooException as error:
        print(repr(error), flush=True)
    time.sleep(0.5)
