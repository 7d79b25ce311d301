// The page of one node. Everything on it comes from one stream of events (/events): "status" is what `hapair status --json`
// prints, "decisions" the timeline, "away" that hapaird does not answer. What a decision rests on is asked for when it is opened.
"use strict";

const byId = (id) => document.getElementById(id);
const HISTORY_S = 120;
const STALE_MS = 3000;
const DRILLS_MS = 15000;
const FLEET_MS = 3000;
const EVENTS_MS = 5000;
const MANY_POOLS = 6;
const NS_PER_MS = 1e6;

let greeting = { token: "", actions: false, operations: [], fleet_pages: false, version: "" };
let status = null;
let lastEvent = 0;
let opensNext = 0; // a decision that this page asked for
