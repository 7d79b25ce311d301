/* The C interface to ccmd's ports, for storage software. A port has memory that the partner's client of the same
 * name can access, and one-sided operations on the partner's memory, over any working rail. The guarantees are
 * described in ccm/client/ports.h.
 *
 * Threads: a client and its ports belong to one thread at a time. Only hapair_client_open() and hapair_ports_open()
 * block, for at most `patience_ms`. No function terminates the process.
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
/* Unregisters, unmaps the ports' memory, and notifies the partner's client. Accepts NULL. */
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
/* Notifies ccmd of posted operations. Call it once after each batch. hapair_dispatch() also flushes. */
void hapair_flush(hapair_client* client);

/* Any callback may be NULL. Only hapair_dispatch() calls them, in the order of the events. */
struct hapair_port_callbacks {
  void (*partner_ready)(void* user, unsigned port); /* a new partner client, unaware of earlier traffic */
  void (*port_moved)(void* user, unsigned port);    /* reconnected to the same client; pending operations failed */
  void (*partner_gone)(void* user, unsigned port, int left); /* left: its client exited; else it is unreachable */
  void (*completed)(void* user, unsigned port, uint64_t id, int result);          /* result: HAPAIR_DONE etc. */
  void (*received)(void* user, unsigned port, const void* message, size_t bytes); /* message is valid until return */
};
/* Readable when events are pending for hapair_dispatch(); -1 before hapair_ports_open(). */
int hapair_event_fd(const hapair_client* client);
/* Delivers pending events and returns their number. Operations may be posted from within the callbacks. */
size_t hapair_dispatch(hapair_client* client, const struct hapair_port_callbacks* callbacks, void* user);

#ifdef __cplusplus
}
#endif
#endif
