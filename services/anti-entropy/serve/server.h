/*
 * server - the keeper's thread: it runs the keeper, answers clients from the stored state, drops
 * old history, and takes in backups.
 *
 * The event loop uses only the first four functions. All else belongs to the thread.
 */
#ifndef APM2_SERVE_SERVER_H
#define APM2_SERVE_SERVER_H

#include <jansson.h>
#include <pthread.h>

#include "common/platform/os/explain.h"
#include "services/anti-entropy/keeper/keeper.h"
#include "services/anti-entropy/serve/tables_pg.h"

#define SERVER_CHANGES 32768u
#define SERVER_ACCOUNTS 1024u
/* An answer ends once it has about this size. */
#define SERVER_PAGE_BYTES (128u * KIB)

enum server_note {
    /* To the thread. */
    NOTE_REQUEST = NOTE_OF_SERVICE, /* ticket `number`; `bytes`: an observe_relay */
    NOTE_CARRIED,  /* the report of NOTE_CARRY with this `id` is durable, or was refused */
    NOTE_IMPORTED, /* `number` 1: the last NOTE_IMPORT is durable; 0: it has to be repeated */
    /* From the thread. */
    NOTE_ANSWER, /* ticket `number`, the error `size`, and JSON */
    NOTE_CARRY,  /* ticket `number` may be written; its author has `size` late observations */
    NOTE_STATUS, /* `bytes`: JSON; `other`: a struct server_status */
    NOTE_FLOOR,  /* of the feed `id`: its head, its edge in `other`, and the arrival `number` */
    NOTE_FREED,  /* `size` bytes of the feed `id` */
    NOTE_IMPORT, /* `bytes`: chunk messages, each as a bin */
};

struct server_status {
    uint64_t anchor, n_late, news_ms;
    struct author_load loads[VALIDATORS_MAX];
};

struct server;

/* `fd` is an eventfd, which is written when notes wait. NULL: there is no thread to be had. */
struct server *server_start(const char *conninfo, const char *node, int fd);
/* Copies the note. It drops a peer's message if too many wait. */
void server_tell(struct server *server, const struct note *note);
void server_hear(struct server *server, void (*take)(void *context, const struct note *note),
                 void *context);
void server_stop(struct server **server);

struct letter {
    struct letter *next;
    struct note note;
    /* Of a request. */
    struct wire_observe_relay relay;
    json_t *args;
    uint64_t came_ms;
    uint64_t seen; /* while it waits: the number of the last change or anchor, plus one */
    uint8_t bytes[];
};

struct letters {
    struct letter *first, *last;
};

struct server {
    pthread_t thread;
    char *conninfo, *program;
    int fd;
    pthread_mutex_t mutex; /* guards the next four */
    pthread_cond_t told;
    struct letters in, out;
    size_t peer_bytes[VALIDATORS_MAX];
    bool is_stopping;

    struct letters for_keeper, requests, parked;
    uint64_t last_tenant, parked_ms;
    uint64_t era, n_changes;            /* a cursor of a watch names both */
    struct buf changes[SERVER_CHANGES]; /* keys of objects, a ring */
    /* By a hash of the actor: the room of its reports on their way, and of those not yet merged. */
    uint64_t flying[SERVER_ACCOUNTS], unmerged[SERVER_ACCOUNTS];
    uint64_t prune_ms, pruned_ms, status_ms, told_news, import_ms;
    uint64_t dropped_bytes;                /* of history, since the last vacuum */
    uint64_t import_last, import_began_ms; /* import_last: of the chunks under way; 0: none */
    struct keeper keeper;
};

/* What a query is about, and its answer. */
struct reading {
    struct server *server;
    struct letter *letter;
    const json_t *args;
    struct span space, kind;
    struct entry_key prefix, end; /* of the keys in RANGE_VALUE */
    struct entry_key next;        /* where a page begins; afterwards the next page, or empty */
    json_t *answer, *list;
    size_t n_bytes;
    uint64_t limit;
    bool waits;
    struct error_detail detail;
};

/* requests.c. Returns false if the request waits, and has to be given again. */
bool requests_answer(struct server *server, struct letter *letter);
void requests_refuse(struct server *server, const struct letter *letter, enum apm_err err,
                     const char *text);
/* Takes the reference. */
void reading_add(struct reading *reading, json_t *item);
bool reading_is_full(const struct reading *reading);
bool reading_wants(const struct reading *reading, struct span key);
/* False: the text is no key in hex. */
bool reading_resume(struct reading *reading, const char *text);

/* admit.c */
void admit_report(struct server *server, const struct letter *letter);
void admit_carried(struct server *server, const struct hash *receipt);

/* values.c */
enum apm_err values_list(struct reading *reading);
/* A new reference; NULL: the object of this key has no value. */
json_t *values_of(struct reading *reading, struct span object);

/* watch.c */
void watch_changed(void *context, struct span key);
enum apm_err watch_read(struct reading *reading);

/* lookups.c */
enum apm_err lookup_conflicts(struct reading *reading);
enum apm_err lookup_late(struct reading *reading);
enum apm_err lookup_file(struct reading *reading);
enum apm_err lookup_anchor(struct reading *reading);
enum apm_err lookup_proof(struct reading *reading);

/* upkeep.c */
void upkeep_turn(struct server *server);

/* import.c */
void import_turn(struct server *server);
void import_settle(struct server *server, bool is_taken);

#endif
