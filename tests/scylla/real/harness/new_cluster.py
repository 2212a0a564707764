"""Carries rows into a new cluster with the printed commands."""
from scylla.real.harness.administrator import commands_in


def found_anew(user, program, count):
    """Switches the former cluster off."""
    for node in user.cluster.nodes:
        node.switch_off()

    nodes = [user.cluster.add("dc1", "r1") for _ in range(count)]
    for node in nodes:
        node.own["seeds"] = nodes[0].address
        node.start(program)
    return nodes


def follow(user, text, program):
    """Runs the printed steps into a new cluster of three nodes, and returns these."""
    save, load = commands_in(text)
    user.say(user.shell_here(save))
    nodes = found_anew(user, program, 3)
    user.say(user.shell_here(f"{load} --yes", NODE=nodes[0].address))
    return nodes
