"""Listens on the loopback it was started on and dials from inside another process's network namespace: the cluster
has no other way in.

usage: forward.py PID PORT     127.0.0.1:PORT here is 127.0.0.1:6443 there"""

import asyncio
import ctypes
import socket
import sys

CLONE_NEWNET = 0x40000000


def enter_network(pid: int) -> None:
    """Enters a process's network namespace. Sockets that are already open stay in their own."""
    with open(f"/proc/{pid}/ns/net") as namespace:
        if ctypes.CDLL(None, use_errno=True).setns(namespace.fileno(), CLONE_NEWNET):
            raise OSError(ctypes.get_errno(), "setns")


async def copy(source: asyncio.StreamReader, target: asyncio.StreamWriter) -> None:
    try:
        while data := await source.read(1 << 16):
            target.write(data)
            await target.drain()
    except OSError:
        pass  # When either side is gone, the other is closed too.
    finally:
        target.close()


async def connected(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    try:
        there = await asyncio.open_connection("127.0.0.1", 6443)
    except OSError:
        writer.close()
        return
    await asyncio.gather(copy(reader, there[1]), copy(there[0], writer))


async def main(pid: int, port: int) -> None:
    here = socket.create_server(("127.0.0.1", port))
    enter_network(pid)
    server = await asyncio.start_server(connected, sock=here)
    await server.serve_forever()


if __name__ == "__main__":
    asyncio.run(main(int(sys.argv[1]), int(sys.argv[2])))
