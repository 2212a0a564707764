"""Serves a recorded scene with more nodes: grown.py SCENE COUNT LOST_RACKS NET"""
import sys
import threading

import replay
import scale

name, count, lost_racks, net = sys.argv[1:]
lost = [it for it in range(int(count)) if it % 3 >= 3 - int(lost_racks)]
replay.Replay(scale.grown(name, net, int(count), 100, lost, "refused"), 1).show(1)
print("ready", flush=True)
threading.Event().wait()
