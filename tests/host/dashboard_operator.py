"""Asks the dashboard of this node for one operation, as its page does. Exits with 0 if it was accepted.

usage: dashboard_operator.py JSON"""

import json
import sys
import urllib.request

SITE = "http://127.0.0.1:7480"


def main():
    with urllib.request.urlopen(f"{SITE}/events") as stream:
        greeting = next(line for line in stream if b'"token"' in line)
    headers = {"Content-Type": "application/json", "Origin": SITE,
               "X-Hapair-Token": json.loads(greeting.removeprefix(b"data:"))["token"]}
    request = urllib.request.Request(f"{SITE}/api/operation", sys.argv[1].encode(), headers)
    with urllib.request.urlopen(request) as answer:
        print(answer.read().decode())


if __name__ == "__main__":
    main()
