/* The C interface to ccmd's ports, for storage software. A port has memory that the partner's client of the same
 * name can access, and one-sided operations on the partner's memory, over any working rail. The guarantees are
 * described in the manual's client-library.md.
 *
 * Threads: a client and its ports belong to one thread at a time. Functions with `patience_ms` block for at most that
 * time, and a port's file on a disk is read and written synchronously. No function terminates the process.
 * Errors: a function that can fail returns HAPAIR_OK or an error below. If it takes `error`, it writes a message
 * there, truncated to `error_bytes` and always null-terminated. Pass NULL and 0 to omit the message. */
#ifndef HAPAIR_PORTS_H
#define HAPAIR_PORTS_H

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

typedef struct hapair_client hapair_client;

enum {
  HAPAIR_OK = 0,
  HAPAIR_NOT_RUNNING = 1, /* no ccmd at that socket */
  HAPAIR_REFUSED = 2,     /* ccmd refused; the error message states the limits */
  HAPAIR_BROKEN = 3,      /* ccmd did not answer, or uses another protocol version */
  HAPAIR_QUEUE_FULL = 4,  /* call hapair_dispatch() first */
  HAPAIR_NOT_READY = 5,   /* no partner is ready */
  HAPAIR_OUTSIDE = 6,     /* the range is outside the local or remote port memory, or the port does not exist */
  HAPAIR_NO_RIGHT = 7,    /* the partner does not allow it */
  HAPAIR_TOO_LONG = 8     /* a message of more than HAPAIR_MAX_MESSAGE bytes */
};

/* How an operation ended. */
enum {
  HAPAIR_DONE = 0,
  HAPAIR_FAILED = 1,          /* it may or may not have reached the partner's memory; it is not retried */
  HAPAIR_ENDED_NOT_READY = 2, /* the port's state changed after posting: nothing was sent */
  HAPAIR_ENDED_OUTSIDE = 3,   /* nothing was sent */
  HAPAIR_ENDED_NO_RIGHT = 4   /* nothing was sent */
};

#define HAPAIR_MAX_MESSAGE 4072 /* bytes per message */
#define HAPAIR_MAX_PORTS 4      /* per client */

/* Registers at ccmd's socket (normally "/run/hapair/ccm.sock") under `name`, at most 23 bytes; the partner's client of
 * the same name is the counterpart. `pace_ms`: how often hapair_beat() will be called. Returns NULL on failure. */
hapair_client* hapair_client_open(const char* socket, const char* name, unsigned pace_ms, unsigned patience_ms,
                                  int* why, char* error, size_t error_bytes);
/* Unregisters, saves and unmaps the ports' memory, and notifies the partner's client. Accepts NULL. */
void hapair_client_close(hapair_client* client);
void hapair_beat(hapair_client* client);
/* Reports I/O progress. If work is outstanding and `completed` does not change for `stall_limit_ms`, the partner
 * marks this node storage-stalled, even if heartbeats continue. A limit of 0 turns the reports off. Count only work
 * that does not wait for the partner, because the partner judges this node by it. */
void hapair_progress(hapair_client* client, uint64_t completed, uint32_t outstanding, uint32_t stall_limit_ms);
/* Returns 0 once ccmd has exited. Then close the client and open a new one. */
int hapair_alive(hapair_client* client);

struct hapair_ports_request {
  unsigned ports;         /* 1 to HAPAIR_MAX_PORTS */
  uint64_t memory_bytes;  /* per port, accessible to the partner; rounded up to whole pages */
  uint64_t staging_bytes; /* per port, for local operations only */
  int partner_reads;
  int partner_writes;
};
/* Requests the client's ports. Call it only once per client. */
int hapair_ports_open(hapair_client* client, const struct hapair_ports_request* request, unsigned patience_ms,
                      char* error, size_t error_bytes);

/* Since 0.5.0. Set the whole structure to zero first. */
struct hapair_ports_options {
  size_t size; /* sizeof(struct hapair_ports_options) */
  /* Post on this process's own socket or queue pair. Operations then advance only in this library's calls. */
  int direct;
  /* For each port, a file that keeps its memory, or NULL. It is created if it is missing or empty. */
  const char* files[HAPAIR_MAX_PORTS];
};
/* From then on the client belongs to this process: a forked child neither keeps it registered nor may use it. */
int hapair_ports_open_with(hapair_client* client, const struct hapair_ports_request* request,
                           const struct hapair_ports_options* options, unsigned patience_ms, char* error,
                           size_t error_bytes);
/* Returns 0 if `direct` was not requested, or if ccmd or one of its rails does not support it. */
int hapair_ports_direct(const hapair_client* client);

/* What a port's memory held when it was opened. */
enum {
  HAPAIR_CONTENTS_NEW = 0,  /* zeros */
  HAPAIR_CONTENTS_KEPT = 1, /* everything that the previous registration and its partner wrote */
  HAPAIR_CONTENTS_SAVED = 2 /* what was last saved to the disk; later writes were lost in a reboot */
};
int hapair_port_contents(hapair_client* client, unsigned port);
/* Writes the memory to its file, if that is on a disk. The old contents stay until the new ones are complete. */
int hapair_port_save(hapair_client* client, unsigned port, char* error, size_t error_bytes);

/* Return the local port's memory, valid until the client is closed, or NULL if the port does not exist. */
unsigned char* hapair_port_memory(hapair_client* client, unsigned port, uint64_t* bytes);
unsigned char* hapair_port_staging(hapair_client* client, unsigned port, uint64_t* bytes);
/* Returns 1 if the partner was ready at the last dispatch, and then stores its memory size in `bytes`, unless NULL. */
int hapair_port_ready(hapair_client* client, unsigned port, uint64_t* bytes);

/* `local` must lie in the port's memory or staging area, and belongs to the operation until it completes. A message
 * is copied. `id` is returned with the completion. A port's operations complete in posting order, each once. */
int hapair_port_write(hapair_client* client, unsigned port, uint64_t id, const void* local, size_t bytes,
                      uint64_t remote);
int hapair_port_read(hapair_client* client, unsigned port, uint64_t id, void* local, size_t bytes, uint64_t remote);
int hapair_port_send(hapair_client* client, unsigned port, uint64_t id, const void* message, size_t bytes);
/* Starts the posted operations. Call it once after each batch. hapair_dispatch() also flushes. */
void hapair_flush(hapair_client* client);

/* Any callback may be NULL. Only hapair_dispatch(), hapair_wait() and hapair_poll() call them, in the order of the
 * events. A callback must not call those functions, or close the client. */
struct hapair_port_callbacks {
  void (*partner_ready)(void* user, unsigned port); /* a new partner client, unaware of earlier traffic */
  void (*port_moved)(void* user, unsigned port);    /* reconnected to the same client; pending operations failed */
  void (*partner_gone)(void* user, unsigned port, int left); /* left: its client exited; else it is unreachable */
  void (*completed)(void* user, unsigned port, uint64_t id, int result);          /* result: HAPAIR_DONE etc. */
  void (*received)(void* user, unsigned port, const void* message, size_t bytes); /* message is valid until return */
};
/* Readable when events are pending for hapair_dispatch(), and once when ccmd ends. Ask for it after opening the ports
 * and the watch; without either it is -1. */
int hapair_event_fd(const hapair_client* client);
/* Delivers pending events and returns their number. Operations may be posted from within the callbacks. */
size_t hapair_dispatch(hapair_client* client, const struct hapair_port_callbacks* callbacks, void* user);
/* The same, after waiting at most `patience_ms` for hapair_event_fd(), or without a limit if that is negative. A
 * signal ends the wait. */
size_t hapair_wait(hapair_client* client, const struct hapair_port_callbacks* callbacks, void* user, int patience_ms);
/* The ports' events, for a busy loop; on verbs without a system call. It makes no connection and notices no timeout, so
 * call hapair_dispatch() too, for example with each hapair_beat(). */
size_t hapair_poll(hapair_client* client, const struct hapair_port_callbacks* callbacks, void* user);

/* The partner's state, as in `hapair status`. It is an assessment: only a permit shows that the partner has stopped. */
enum {
  HAPAIR_PARTNER_UNKNOWN = 0, /* also while this node's hapaird does not run, as in the initramfs */
  HAPAIR_PARTNER_UNPROVEN = 1,
  HAPAIR_PARTNER_ALIVE = 2,
  HAPAIR_PARTNER_STORAGE_STALLED = 3,
  HAPAIR_PARTNER_AGENT_HUNG = 4,
  HAPAIR_PARTNER_HUNG = 5,
  HAPAIR_PARTNER_REBOOTED = 6,
  HAPAIR_PARTNER_CCM_RESTARTED = 7,
  HAPAIR_PARTNER_LEAVING = 8,
  HAPAIR_PARTNER_PANICKED = 9,
  HAPAIR_PARTNER_CCM_GONE = 10,
  HAPAIR_PARTNER_INTERCONNECT_LOST = 11,
  HAPAIR_PARTNER_UNREACHABLE = 12
};
enum {
  HAPAIR_PHASE_UNKNOWN = 0,
  HAPAIR_PHASE_EARLY = 1,
  HAPAIR_PHASE_ROOT = 2,
  HAPAIR_PHASE_AWAITING_GIVEBACK = 3,
  HAPAIR_PHASE_STORAGE_STARTING = 4,
  HAPAIR_PHASE_STORAGE_ACTIVE = 5,
  HAPAIR_PHASE_STORAGE_STOPPING = 6,
  HAPAIR_PHASE_SHUTTING_DOWN = 7,
  HAPAIR_PHASE_PANICKED = 8
};
struct hapair_partner {
  int state;       /* HAPAIR_PARTNER_ALIVE etc. */
  int connected;   /* a rail to the partner's ccmd works */
  int proven_down; /* hapaird has proof that the partner serves no pool, such as a fence or an expired lease */
  /* The rest is from the last authenticated heartbeat over a rail, and zero if there was none. */
  int phase; /* HAPAIR_PHASE_EARLY etc. */
  unsigned char boot_id[16];
  uint64_t heartbeat;  /* a counter, which restarts with the partner's ccmd */
  int64_t heard_at_ns; /* CLOCK_BOOTTIME of its last change */
  char state_name[24];
  char phase_name[24];
};
enum {
  HAPAIR_PERMIT_UNKNOWN = 0, /* hapaird does not run or is still probing, or there is no such pool */
  HAPAIR_PERMIT_ABSENT = 1,
  HAPAIR_PERMIT_HELD = 2 /* this node starts or serves the pool. The partner has released it, or was fenced. */
};
/* Either may be NULL. hapair_dispatch() and hapair_wait() call them, with their own `user`. The first call reports what
 * is known already. A change that is undone between two calls is not reported. */
struct hapair_watch_callbacks {
  void (*partner_changed)(void* user, const struct hapair_partner* partner); /* anything but its heartbeat */
  void (*permit_changed)(void* user, const char* pool, int permit, uint64_t epoch);
};
/* Begins to watch the pair. Call it only once per client; it needs no ports. `callbacks` is copied, and may be NULL. */
int hapair_watch_open(hapair_client* client, const struct hapair_watch_callbacks* callbacks, unsigned patience_ms,
                      char* error, size_t error_bytes);
/* The current values; everything is unknown without a watch. `epoch` may be NULL. It rises with each change of owner,
 * and is 0 unless the permit is held. */
void hapair_partner_get(hapair_client* client, struct hapair_partner* partner);
int hapair_pool_permit(hapair_client* client, const char* pool, uint64_t* epoch);

/* For a consumer that the initramfs has started; in other processes it does nothing. The first call protects the
 * process from systemd's cleanup at the switch of roots, and must come before the first hapair_client_open(). Call it
 * again with each hapair_beat(). It returns 1 once, when it has moved the whole process to the real root. */
int hapair_follow_root(void);

#ifdef __cplusplus
}
#endif
#endif
