"""Asks the dashboard of this node for one operation, as its page does. Exits with 0 if it was accepted.

usage: dashboard_operator.py JSON"""

import sys
import urllib.request

SITE = "http://127.0.0.1:7480"


def main():
    headers = {"Content-Type": "application/json", "Origin": SITE}
    request = urllib.request.Request(f"{SITE}/api/operation", sys.argv[1].encode(), headers)
    with urllib.request.urlopen(request) as answer:
        print(answer.read().decode())


if __name__ == "__main__":
    main()
