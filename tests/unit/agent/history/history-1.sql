CREATE TABLE links (step_s INTEGER, time_s INTEGER, link TEXT, trips INTEGER, sum_ns INTEGER, max_ns INTEGER, lost INTEGER, silence_ms INTEGER, PRIMARY KEY (step_s, time_s, link)) WITHOUT ROWID;
CREATE TABLE spans (from_us INTEGER, pool TEXT, to_us INTEGER, span BLOB, PRIMARY KEY (from_us, pool)) WITHOUT ROWID;
CREATE TABLE events (id INTEGER PRIMARY KEY, wall_us INTEGER, decision INTEGER, severity TEXT, kind TEXT, pool TEXT, text TEXT, rest BLOB);
CREATE INDEX events_by_time ON events (wall_us);
PRAGMA user_version = 1;
INSERT INTO links VALUES (1, 1799999990, 'rail main', 2, 100, 70, 3, 20);
INSERT INTO spans VALUES (1, 'a', 1800000000000000, x'0a01611001180220012a016f320d08011201741a01622201722807');
INSERT INTO events VALUES (1, 1800000000000000, 7, 'info', 'k', '', 'text', x'10051a04696e666f22016b3007');
