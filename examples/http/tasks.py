"""Runs and submits a pool's tasks in Python, with an agent beside this program.

    python3 tasks.py http://127.0.0.1:7654 shop/sums          # runs tasks until Ctrl-C
    python3 tasks.py http://127.0.0.1:7654 shop/sums 1 2 3    # submits one, and prints its result
"""

import os
import sys

sys.path.append(os.path.join(sys.path[0], "../../clients/python/src"))  # not needed after pip install
from tenure import Pool, Postpone  # a handler raises Postpone to run its task later

if __name__ == "__main__":
    pool = Pool(*sys.argv[1:3])
    if len(sys.argv) > 3:
        key = "+".join(sys.argv[3:])  # a key keeps its first task, so it names all that decides the result
        pool.submit([int(number) for number in sys.argv[3:]], key)
        print(pool.result(key))
    else:
        try:
            pool.work(sum)
        except KeyboardInterrupt:
            print("left")
