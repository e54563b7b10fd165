/** `async with Lock(...)`. The leases are long, so a key that is free afterwards was released. */
import { describe, expect } from 'vitest';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { type Scene, test } from '../../support/scene.js';
import { agent, python } from './python-program.js';

ignoreStalls();

const PRELUDE = `
import asyncio, functools
lock = functools.partial(lock, lease_ms=600000)
async def use(one):
    async with one: pass
async def until(condition):
    while not condition(): await asyncio.sleep(0.01)`;

/** Also checks that the program has left the key free. */
async function outputOf(scene: Scene, program: string): Promise<string> {
  const { url, ask } = await agent(scene);
  const { output } = await python(scene, url, PRELUDE + program);
  const next = await ask('POST', '/locks/orders/acquire', { id: 'next', key: scene.name, attempt: 'a'.repeat(16) });
  expect(next.status, output).toBe(200);
  return output;
}

describe.concurrent('async with', () => {
  test('100 tasks share a Lock and one poller, and those that stay are served in order', async ({ scene }) => {
    const program = `
attempts, served = [], []
shared = lock(id="first", sign=spy(lambda route, headers, body: attempts.append(body["attempt"])))
async def add(number):
    global served
    async with shared:
        read = served
        await asyncio.sleep(0.01)
        served = read + [number]
async def main():
    async with shared:
        tasks = [asyncio.create_task(add(number)) for number in range(100)]
        await until(lambda: len(attempts) >= 4)
        print(len(set(attempts)), threading.active_count() < 10)
        try: await use(lock(timeout=0.1))
        except LockTimeout as error: print(error.holder)
        try: await use(shared)
        except RuntimeError as error: print("not reentrant" in str(error))
        for task in tasks[:97]: task.cancel()
    await asyncio.wait(tasks)
    print(served)
asyncio.run(main())`;
    expect(await outputOf(scene, program)).toBe('2 True\nfirst\nTrue\n[97, 98, 99]\n');
  });

  test.for(['acquire', 'heartbeat', 'resign'])('the program may end during the %s', async (route, { scene }) => {
    const program = `
reached = threading.Event()
def delay(route, *_):
    if route == "${route}":
        reached.set()
        threading.main_thread().join()
    if route == "resign": print("released")
async def main():
    task = asyncio.create_task(use(lock(sign=spy(delay))))
    await until(reached.is_set)
asyncio.run(main())`;
    expect(await outputOf(scene, program)).toBe('released\n');
  });

  test('a task may be cancelled at each step after the grant', async ({ scene }) => {
    const program = `
async def main():
    loop, granted = asyncio.get_running_loop(), threading.Event()
    call = loop.call_soon_threadsafe
    loop.call_soon_threadsafe = lambda *given: (call(*given), granted.set())
    async def work():
        async with lock(): await asyncio.Event().wait()
    for steps in range(3):
        granted.clear()
        task = asyncio.create_task(work())
        await asyncio.sleep(0)
        granted.wait()
        for _ in range(steps): await asyncio.sleep(0)
        task.cancel()
        await asyncio.wait([task])
        print(task.cancelled())
        with lock(): pass
asyncio.run(main())`;
    expect(await outputOf(scene, program)).toBe('True\n'.repeat(3));
  });

  test('a cancelled wait releases a grant whose reply was lost', async ({ scene }) => {
    const program = `
granted = threading.Event()
def lose(route, headers, body):
    if not granted.is_set():
        ask(api + "/locks/orders/acquire", body)
        granted.set()
        threading.main_thread().join()
        raise OSError("lost")
async def main():
    task = asyncio.create_task(use(lock(sign=spy(lose))))
    await until(granted.is_set)
asyncio.run(main())`;
    expect(await outputOf(scene, program)).toMatch(/\(no answer\): lost\n$/);
  });

  test('another task may end the block, and so does closing the loop', async ({ scene }) => {
    const program = `
loop, shared = asyncio.new_event_loop(), lock()
for end in (lambda: loop.run_until_complete(shared.__aexit__(None, None, None)), loop.close):
    lease = loop.run_until_complete(shared.__aenter__())
    print(lease.held())
    end()
    with lock(): print(lease.held())`;
    expect(await outputOf(scene, program)).toBe('True\nFalse\n'.repeat(2));
  });

  test('reports a lost lock', async ({ scene }) => {
    const program = `
async def main():
    async with lock(max_hold_ms=1) as lease: await until(lease.lost.is_set)
asyncio.run(main())`;
    expect(await outputOf(scene, program)).toMatch(/LockLost: .*max_hold_ms/);
  });
});
