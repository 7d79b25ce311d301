"""Asks each node for its health again and again while something changes."""

import threading


class HealthSamples:
    def __init__(self, ask, nodes):
        """`ask(node)` returns the JSON of `hapair health`."""
        self.answers = []
        self.ended = threading.Event()
        self.threads = [threading.Thread(target=self.sample, args=(ask, node)) for node in nodes]

    def sample(self, ask, node):
        while not self.ended.wait(0.02):
            self.answers.append((node, ask(node)))

    def with_level(self, level):
        return [(node, health["summary"]) for node, health in self.answers if health.get("level") == level]

    def __enter__(self):
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, *_):
        self.ended.set()
        for thread in self.threads:
            thread.join()
