// The page of one node. It polls /api/status, which is what `hapair status --json` prints, and asks for the rest as a view needs it.
"use strict";

const byId = (id) => document.getElementById(id);
const STALE_MS = 3000;
const DRILLS_MS = 15000;
const FLEET_MS = 3000;
const MANY_POOLS = 6;
const NS_PER_MS = 1e6;

let greeting = { actions: false, operations: [], fleet_pages: false }; // from /api/session
let status = null;
let lastEvent = 0;
let opensNext = 0; // a decision that this page asked for
