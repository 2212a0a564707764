"""Generates the layout of a cluster from a seed: its nodes, its keyspaces, and the stops to try."""
import random
from dataclasses import dataclass

NETWORK = "'class': 'NetworkTopologyStrategy'"


@dataclass
class Keyspace:
    name: str
    options: str
    data_centers: list[str]


class Layout:
    """Any six seeds in a row have each trait at least once."""

    def __init__(self, seed: int) -> None:
        self.random = random.Random(seed)
        self.is_on_gossip, self.has_dead_node = seed % 6 == 0, seed % 6 in (3, 4)
        self.has_tls = seed % 6 in (0, 5)
        more = 0 if self.is_on_gossip else self.random.randint(1, 2) if seed % 2 else 0
        self.places = [("east", rack) for rack in ["a", "b", "c", *self.random.choices("ab", k=max(more, 2 * (seed % 6 == 3)))]]
        if seed % 6 in (2, 4):
            self.places += [("west", rack) for rack in "ab"]
        self.keyspaces = [self.keyspace(kind, copies) for copies in (1, 2, 3)
                          for kind in (["ring"] if self.is_on_gossip else ["ring", self.random.choice(["tablets", "racks"])])]
        simple = "replication = {'class': 'SimpleStrategy', 'replication_factor': 3} AND tablets = {'enabled': false}"
        self.keyspaces.append(Keyspace("simple3", simple, list(self.racks())))
        if seed % 6 == 2:
            self.places.append(("arbiter", "a"))

    def racks(self) -> dict[str, list[str]]:
        return {name: sorted({rack for own, rack in self.places if own == name}) for name, _ in self.places}

    def keyspace(self, kind: str, copies: int) -> Keyspace:
        used = {name: racks for name, racks in self.racks().items() if name == "east" or self.random.random() < 0.6}
        chosen = {name: sorted(self.random.sample(racks, min(copies, len(racks)))) for name, racks in used.items()}
        factors = ", ".join(f"'{name}': {racks if kind == 'racks' else len(racks)}" for name, racks in chosen.items())
        tablets = "{'enabled': false}" if kind == "ring" else "{'initial': 4}"
        return Keyspace(f"{kind}{copies}", f"replication = {{{NETWORK}, {factors}}} AND tablets = {tablets}", list(used))

    def stops(self, living: list[int]) -> list[list[int]]:
        """Two single nodes, a pair, and each data centre or else the largest rack. Nodes are indexes of `places`."""
        names = [name for name in self.racks() if name != "arbiter"]
        whole = [[it for it in living if self.places[it][0] == name] for name in names]
        rack = max(([it for it in living if self.places[it] == place] for place in self.places), key=len)
        return [*([it] for it in self.random.sample(living, 2)), self.random.sample(living, 2), *(whole if len(names) > 1 else [rack])]
