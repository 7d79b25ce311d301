"""The driver of the system tests: one way to run a command, to wait and to inject a fault, in namespaces or VMs."""

from .checks import LONG_S, MachineError, expect, show, wait
from .main import run_test
from .node import Node

__all__ = ["LONG_S", "MachineError", "Node", "expect", "run_test", "show", "wait"]
