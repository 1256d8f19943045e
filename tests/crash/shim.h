/*
 * shim - the library that is loaded into apm2-consensus and, by fork, into its children.
 *
 * It intercepts the calls by which a node makes data durable and sends messages. Each call
 * has a site's name. When the driver has chosen that site, the node is stopped there:
 * consensus, signer and PostgreSQL at once, by SIGKILL, as in a power cut. All other calls
 * pass through unchanged.
 *
 *   shim_file.c     the signer's safety file: write and sync
 *   shim_journal.c  the journal: the same
 *   shim_state.c    the files of saved states
 *   shim_signer.c   requests to the signer and its answers
 *   shim_pg.c       statements to PostgreSQL, by name
 *   shim_bus.c      messages to validators and clients, by name
 *
 * The node's calls come from one thread, and the journal's from another; ZeroMQ's own threads only
 * pass through `send`.
 */
#ifndef APM2_CRASH_SHIM_H
#define APM2_CRASH_SHIM_H

#include <sys/types.h>

#include "tests/crash/control.h"

#define SHIM_API __attribute__((visibility("default")))

/* How long what was handed to another thread or process may take to get on. */
#define SHIM_GRACE_MS 30u

struct shim {
    struct crash_control *control; /* nullptr: this process is not under test */
    struct crash_node *self;
    int node;
    enum crash_plant plant;
    pid_t consensus;
    bool has_signer; /* the first child; later ones save states */
    bool is_saver;
    int signer_fds[2]; /* the node's end, the signer's */
    /* What the latest request to the signer is about: "vote". In both processes. */
    const char *kind;
    uint64_t die_at_ms;     /* at the end of a turn of the loop then or later; 0: not */
    int cut_fd;             /* the next send there goes half, and the database is gone; -1 */
    atomic_bool cut_socket; /* the next send of one of ZeroMQ's threads goes half: the end */
};

extern struct shim shim;

/* The next definition of a function: the one we stand in front of. */
void *shim_next(const char *name);
#define SHIM_NEXT(function) ((typeof(&(function)))shim_next(#function))

bool shim_is_signer(void);
/* In the node's own thread: not one of ZeroMQ's, not a verifier. */
bool shim_is_node(void);

/* Passing a site, "<site>.<kind>" or just "<site>" for nullptr: what to do there. */
enum crash_mode shim_at(const char *site, const char *kind);

[[noreturn]] void shim_die(void);
/* After what was handed over has had its time. */
[[noreturn]] void shim_die_later(void);
/* Goes on for so long, to the end of that turn. */
void shim_die_after(uint64_t ms);
void shim_end_turn(void);
/* Nothing more becomes durable: what leaves must be so already. */
void shim_stop_database(void);
void shim_stop_disks(void);

/* Of consensus, which writes in place to its journal alone. */
ssize_t shim_journal_write(int fd, const void *bytes, size_t size, off_t at);
int shim_journal_sync(int fd);

/* Of the child that saves a state. */
ssize_t shim_state_write(int fd, const void *bytes, size_t size, off_t at);
int shim_state_sync(int fd);

#endif
