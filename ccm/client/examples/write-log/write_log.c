/* A mirrored write log, as a resource of a pool. See "The write log example" in client-library.md.
 *
 * The pool's owner acknowledges a record once the partner has it in memory, and writes it to the journal on the pool
 * later. Without a partner it writes to the journal first.
 *
 * Invariant: an acknowledged record is in the journal, or in the memory of both nodes.
 *   1. The owner flushes when its partner is gone or new, and before it reuses a slot.
 *   2. The partner confirms no record once it has a permit for the pool, so a former owner cannot acknowledge one.
 *   3. Each start appends the remembered records that continue the journal, and then begins a new session.
 * A record's number is its position in the journal, so it is never appended twice. */
#define _GNU_SOURCE
#include <fcntl.h>
#include <hapair/hapair_ports.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

enum { kSlots = 256, kTextBytes = 200, kPaceMs = 500, kPatienceMs = 10000, kMirrorMs = 2000, kRequestBytes = 4096 };
enum kind { kStart = 1, kData = 2, kStop = 3 };

struct record {
  uint64_t session; /* random for each start */
  uint64_t number;
  uint64_t kind;
  char text[kTextBytes];
  uint64_t checksum;
};

/* The port's memory. It outlives this process and ccmd, but not a reboot. */
struct memory {
  uint64_t replayed_session;
  struct record own[kSlots];
  struct record mirror[kSlots]; /* the partner writes here */
};

struct message {
  uint64_t confirms; /* 0: a question */
  uint64_t session;
  uint64_t number;
  char pool[32];
};

static const char* run_dir = "/run/hapair";
static hapair_client* client;
static struct memory* memory;
static int journal = -1; /* open while this node serves the log */
static char pool[32];
static uint64_t session;
static uint64_t next_number;
static uint64_t flushed; /* the journal has this many records */
static unsigned outstanding;
static int transfer_failed;
static int confirmed;
static int64_t mirror_again_ms;

static int64_t now_ms(void) {
  struct timespec now;
  clock_gettime(CLOCK_BOOTTIME, &now);
  return now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

static const char* run_path(const char* name) {
  static char path[108];
  snprintf(path, sizeof path, "%s/%s", run_dir, name);
  return path;
}

/* ---- records and the journal */

static uint64_t checksum_of(const struct record* record) {
  const unsigned char* bytes = (const unsigned char*)record;
  uint64_t hash = 0xcbf29ce484222325U; /* FNV-1a */
  for (size_t i = 0; i < offsetof(struct record, checksum); ++i) hash = (hash ^ bytes[i]) * 0x100000001b3U;
  return hash;
}

static int is_whole(const struct record* record, uint64_t number) {
  return record->checksum == checksum_of(record) && record->number == number;
}

static struct record next_record(enum kind kind, const char* text) {
  struct record record = {.session = session, .number = next_number, .kind = kind};
  snprintf(record.text, sizeof record.text, "%s", text);
  record.checksum = checksum_of(&record);
  return record;
}

static int read_record(int file, uint64_t number, struct record* record) {
  return pread(file, record, sizeof *record, (off_t)(number * sizeof *record)) == sizeof *record &&
         is_whole(record, number);
}

static int write_record(const struct record* record) {
  return pwrite(journal, record, sizeof *record, (off_t)(record->number * sizeof *record)) == sizeof *record;
}

static void close_journal(void) {
  if (journal >= 0) close(journal);
  journal = -1;
}

/* Writes the records that are only in memory, and then `last` unless it is NULL. A failure ends the service. */
static int flush(const struct record* last) {
  if (journal < 0 || (flushed == next_number && last == NULL)) return journal >= 0;
  int ok = 1;
  for (uint64_t number = flushed; ok && number < next_number; ++number) ok = write_record(&memory->own[number % kSlots]);
  if (!ok || (last != NULL && !write_record(last)) || fdatasync(journal) != 0) {
    perror("write_log: cannot write the journal");
    close_journal();
    return 0;
  }
  flushed = next_number += last != NULL;
  return 1;
}

/* ---- the port */

static void on_partner(void* user, unsigned port) {
  (void)user, (void)port;
  mirror_again_ms = 0;
  transfer_failed = 1;
  flush(NULL);
}

static void on_gone(void* user, unsigned port, int left) {
  (void)left;
  on_partner(user, port);
}

static void on_completed(void* user, unsigned port, uint64_t id, int result) {
  (void)user, (void)port, (void)id;
  --outstanding;
  transfer_failed |= result != HAPAIR_DONE;
}

static int posted(int result) {
  outstanding += result == HAPAIR_OK;
  return result == HAPAIR_OK;
}

static void on_received(void* user, unsigned port, const void* bytes, size_t size) {
  (void)user;
  struct message message;
  if (size != sizeof message) return;
  memcpy(&message, bytes, size);
  message.pool[sizeof message.pool - 1] = '\0';
  if (message.confirms) {
    confirmed |= message.session == session && message.number == next_number;
    return;
  }
  const struct record* record = &memory->mirror[message.number % kSlots];
  if (journal >= 0 || message.session == memory->replayed_session ||
      hapair_pool_permit(client, message.pool, NULL) == HAPAIR_PERMIT_HELD || !is_whole(record, message.number) ||
      record->session != message.session) {
    return;
  }
  message.confirms = 1;
  posted(hapair_port_send(client, port, 0, &message, sizeof message));
}

static const struct hapair_port_callbacks callbacks = {on_partner, on_partner, on_gone, on_completed, on_received};

static void on_partner_changed(void* user, const struct hapair_partner* partner) {
  (void)user;
  printf("write_log: the partner is %s, in phase %s\n", partner->state_name, partner->phase_name);
}

static void disconnect(void) {
  flush(NULL);
  hapair_client_close(client);
  client = NULL;
  outstanding = 0;
}

static void connect_to_ccmd(void) {
  const struct hapair_watch_callbacks watch = {.partner_changed = on_partner_changed};
  const struct hapair_ports_request request = {1, sizeof *memory, sizeof memory->mirror, 1, 1};
  struct hapair_ports_options options = {.size = sizeof options, .direct = 1};
  char error[256];
  client = hapair_client_open(run_path("ccm.sock"), "write-log", kPaceMs, kPatienceMs, NULL, NULL, 0);
  if (client == NULL) return;
  options.files[0] = run_path("write-log.memory");
  if (hapair_ports_open_with(client, &request, &options, kPatienceMs, error, sizeof error) != HAPAIR_OK ||
      hapair_watch_open(client, &watch, kPatienceMs, error, sizeof error) != HAPAIR_OK) {
    fprintf(stderr, "write_log: %s\n", error);
    disconnect();
    return;
  }
  memory = (struct memory*)hapair_port_memory(client, 0, NULL);
  printf("write_log: connected, with %s memory\n",
         hapair_port_contents(client, 0) == HAPAIR_CONTENTS_KEPT ? "the earlier" : "new");
}

/* Waits until everything has completed, and also for a confirmation if one is `wanted`. */
static int wait_for_partner(int wanted) {
  const int64_t end_ms = now_ms() + kMirrorMs;
  while (outstanding > 0 || (wanted && !confirmed)) {
    if (transfer_failed || now_ms() >= end_ms) return 0;
    hapair_wait(client, &callbacks, NULL, kPaceMs);
    hapair_beat(client);
  }
  return !transfer_failed;
}

static int mirror(const struct record* record) {
  if (client == NULL || outstanding > 0 || now_ms() < mirror_again_ms) return 0;
  struct message question = {.session = session, .number = record->number};
  memcpy(question.pool, pool, sizeof pool);
  void* staging = memcpy(hapair_port_staging(client, 0, NULL), record, sizeof *record);
  const uint64_t slot = offsetof(struct memory, mirror) + record->number % kSlots * sizeof *record;
  confirmed = transfer_failed = 0;
  if (posted(hapair_port_write(client, 0, 0, staging, sizeof *record, slot)) &&
      posted(hapair_port_send(client, 0, 0, &question, sizeof question)) && wait_for_partner(1)) {
    return 1;
  }
  mirror_again_ms = now_ms() + 2 * kMirrorMs;
  return 0;
}

/* ---- requests. Each returns its answer, which begins with "ok" on success. */

static const char* append(const char* text) {
  if (strlen(text) >= kTextBytes || strchr(text, '\n') != NULL) return "a record is one line of less than 200 bytes";
  if (next_number - flushed == kSlots) flush(NULL);
  if (journal < 0) return "this node does not serve the log";
  const struct record record = next_record(kData, text);
  if (!mirror(&record) || journal < 0) return flush(&record) ? "ok, on the disk" : "the journal has failed";
  memory->own[next_number++ % kSlots] = record;
  return "ok, mirrored";
}

static int has_session(const struct record* slots) {
  for (unsigned i = 0; i < kSlots; ++i) {
    if (slots[i].session == session) return 1;
  }
  return 0;
}

static int replay(const struct record* slots) {
  for (;; flushed = ++next_number) {
    const struct record record = slots[next_number % kSlots];
    if (!is_whole(&record, next_number) || record.session != session) return 1;
    if (!write_record(&record)) return 0;
  }
}

/* After a reboot, only the partner may have the last records of this node's own session. They are given up only if
 * the partner is proven down, because a silent one may return with them. */
static const char* replay_all(int is_own_session) {
  const char* const failed = "the journal has failed";
  struct hapair_partner partner;
  if (!replay(memory->own) || !replay(memory->mirror)) return failed;
  hapair_partner_get(client, &partner);
  if (has_session(memory->own) || has_session(memory->mirror)) return NULL;
  if (!partner.connected && (partner.proven_down || !is_own_session)) return NULL;
  struct record* copy = (struct record*)hapair_port_staging(client, 0, NULL);
  transfer_failed = 0;
  if (outstanding > 0 ||
      !posted(hapair_port_read(client, 0, 0, copy, sizeof memory->mirror, offsetof(struct memory, mirror))) ||
      !wait_for_partner(0)) {
    return "the partner's copy cannot be read";
  }
  return replay(copy) ? NULL : failed;
}

static const char* recover(void) {
  struct record last = {.kind = kStop};
  struct record record;
  char host[kTextBytes] = "";
  int is_own_session = 0;
  gethostname(host, sizeof host - 1);
  for (next_number = 0; read_record(journal, next_number, &record); ++next_number) {
    if (record.kind == kStart) is_own_session = strncmp(record.text, host, sizeof host) == 0;
    last = record;
  }
  flushed = next_number;
  /* Only the last flush can be torn. */
  if (lseek(journal, 0, SEEK_END) > (off_t)((flushed + kSlots + 1) * sizeof record)) return "the journal is damaged";
  if (ftruncate(journal, (off_t)(flushed * sizeof record)) != 0) return "the journal has failed";
  const uint64_t found = flushed;
  memory->replayed_session = session = last.session;
  const char* problem = last.kind == kStop ? NULL : replay_all(is_own_session);
  if (problem != NULL) return problem;
  printf("write_log: replayed %llu records\n", (unsigned long long)(flushed - found));
  if (fdatasync(journal) != 0 || getrandom(&session, sizeof session, 0) < 0) return "the journal has failed";
  record = next_record(kStart, host);
  return flush(&record) ? NULL : "the journal has failed";
}

static const char* start(const char* arguments) {
  int path_at = 0;
  if (journal >= 0) return "ok";
  if (sscanf(arguments, "%31s %n", pool, &path_at) != 1) return "start needs a pool and a folder";
  if (client == NULL || hapair_pool_permit(client, pool, NULL) != HAPAIR_PERMIT_HELD)
    return "this node has no permit for the pool";
  const int folder = open(arguments + path_at, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (folder < 0) return "the folder cannot be opened";
  journal = openat(folder, "journal", O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  const char* problem = journal >= 0 && fsync(folder) == 0 ? recover() : "the journal cannot be opened";
  close(folder);
  if (problem != NULL) close_journal();
  return problem != NULL ? problem : "ok";
}

/* If the flush fails, the next start replays the records. */
static const char* stop(void) {
  const struct record record = next_record(kStop, "");
  flush(&record);
  close_journal();
  return "ok";
}

static const char* answer(const char* request) {
  if (strncmp(request, "append ", 7) == 0) return append(request + 7);
  if (strncmp(request, "start ", 6) == 0) return start(request + 6);
  if (strcmp(request, "stop") == 0 || strcmp(request, "quit") == 0) return stop();
  if (strcmp(request, "status") == 0) return journal >= 0 ? "ok" : "this node does not serve the log";
  return "unknown request";
}

/* ---- the program */

static struct sockaddr_un service_address(void) {
  struct sockaddr_un address = {.sun_family = AF_UNIX};
  strcpy(address.sun_path, run_path("write-log.sock"));
  return address;
}

/* Returns 0 after "quit". */
static int serve_request(int listener) {
  const struct timeval limit = {.tv_sec = 1};
  char request[kRequestBytes] = "";
  const int connection = accept4(listener, NULL, NULL, SOCK_CLOEXEC);
  if (connection < 0) return 1;
  setsockopt(connection, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
  if (recv(connection, request, sizeof request - 1, 0) > 0) {
    const char* text = answer(request);
    send(connection, text, strlen(text), MSG_NOSIGNAL);
  }
  close(connection);
  return strcmp(request, "quit") != 0;
}

static int serve(void) {
  hapair_follow_root();
  setvbuf(stdout, NULL, _IOLBF, 0);
  mkdir(run_dir, 0755);
  umask(077);
  /* The service waits here while the process from the initramfs runs. */
  const int lock = open(run_path("write-log.lock"), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  const int listener = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  const struct sockaddr_un address = service_address();
  if (flock(lock, LOCK_EX) == 0) unlink(address.sun_path);
  if (bind(listener, (const struct sockaddr*)&address, sizeof address) != 0 || listen(listener, 16) != 0) {
    perror(address.sun_path);
    return 1;
  }
  for (int goes_on = 1; goes_on;) {
    hapair_follow_root();
    if (client == NULL) connect_to_ccmd();
    struct pollfd waiting[] = {{listener, POLLIN, 0}, {client != NULL ? hapair_event_fd(client) : -1, POLLIN, 0}};
    poll(waiting, 2, client != NULL ? kPaceMs : kPaceMs / 5);
    if (client != NULL) {
      hapair_beat(client);
      hapair_dispatch(client, &callbacks, NULL);
      if (!hapair_alive(client)) disconnect();
    }
    if (waiting[0].revents != 0) goes_on = serve_request(listener);
  }
  disconnect();
  return 0;
}

/* Exits with 0 for "ok", 1 for another answer, and 3 without one. */
static int ask(char** words) {
  char text[kRequestBytes] = "";
  for (size_t used = 0; *words != NULL && used < sizeof text; ++words)
    used += (size_t)snprintf(text + used, sizeof text - used, "%s%s", used > 0 ? " " : "", *words);
  const struct sockaddr_un address = service_address();
  const int connection = socket(AF_UNIX, SOCK_SEQPACKET, 0);
  ssize_t size = 0;
  if (connect(connection, (const struct sockaddr*)&address, sizeof address) != 0 ||
      send(connection, text, strlen(text), MSG_NOSIGNAL) < 0 || (size = recv(connection, text, sizeof text, 0)) <= 0) {
    puts("write_log serve does not answer");
    return 3;
  }
  printf("%.*s\n", (int)size, text);
  return strncmp(text, "ok", 2) != 0;
}

static int dump(const char* folder) {
  const int file = chdir(folder) == 0 ? open("journal", O_RDONLY) : -1;
  struct record record;
  if (file < 0) perror(folder);
  for (uint64_t number = 0; read_record(file, number, &record); ++number) {
    if (record.kind == kData) printf("%.*s\n", kTextBytes, record.text);
  }
  return file < 0;
}

int main(int argc, char** argv) {
  if (getenv("WRITE_LOG_RUN_DIR") != NULL) run_dir = getenv("WRITE_LOG_RUN_DIR");
  if (argc < 2 || argv[1][0] == '-') {
    fputs("usage: write_log serve | start POOL FOLDER | stop | status | append TEXT | dump FOLDER | quit\n", stderr);
    return 2;
  }
  if (strcmp(argv[1], "serve") == 0) return serve();
  return strcmp(argv[1], "dump") == 0 && argc == 3 ? dump(argv[2]) : ask(argv + 1);
}
