/*
 * apm2_internal - what the library's files share behind apm2.h.
 */
#ifndef APM2_LIBAPM2_APM2_INTERNAL_H
#define APM2_LIBAPM2_APM2_INTERNAL_H

#include <sys/types.h>

#include "common/platform/json/event_json.h"
#include "common/platform/keys/lineage.h"
#include "common/platform/net/client_listener.h"
#include "common/pure/base/hlc.h"
#include "common/pure/wire/wire.h"
#include "services/libapm2/apm2.h"
#include "services/libapm2/known_types.h"

struct apm2_cluster {
    struct genesis *genesis;
    struct membership members; /* whom clients connect to; only its cards are ever newer */
    struct succession *newest; /* as far as nodes have told */
    struct lineage lineage;    /* the epochs of the last proof; n = 0: there was none */
    uint64_t epoch;            /* of the cards */
    char dir[256];             /* where they are kept; "": nowhere */
    void *zmq;                 /* context of all clients */
    const char *local_socket;  /* of the only node that is asked; NULL: its client port */
    pid_t process;             /* that has opened clients; 0: none has */
    enum client_queue queue;   /* of each client */
    struct hlc hlc;            /* stamps of the events made here: no two alike, in order */
    struct known_types types;
    bool is_doubted[VALIDATORS_MAX]; /* of the members: see apm2_cluster_doubts */
    bool is_witness[VALIDATORS_MAX]; /* it had answered when a panel last agreed */
};

/* What a reply holds beyond its public fields. */
struct apm2_leases {
    struct blobs list;
    struct span page; /* of an answer: the message, if it is a page */
    uint32_t first;   /* the event whose blob is at `cursor`; those before it are out of reach */
    size_t cursor;
};

/* Moves on by one event, so that reading all of them in order does not begin anew each time. */
void leases_skip(struct apm2_leases *leases);

struct apm2_key {
    struct sign_pair pair;
};

struct apm2_event {
    char space[ID_BYTES_MAX + 1];
    size_t size;
    uint8_t bytes[]; /* event record */
};

#define NO_DESCRIPTOR_TEXT "no file descriptor is free; close some, or raise the limit (ulimit -n)"
#define NO_ANSWER_TEXT "no node has answered in time"
#define TOO_FEW_TEXT "too few validators answered to be sure: can this host reach the others?"

/* Fills ret_detail (NULL is fine); returns false. */
bool apm2_fail(struct apm2_error_detail *ret_detail, enum apm_err err, const char *text);
/* The same with a reason that is here already. */
bool apm2_pass_on(struct apm2_error_detail *ret_detail, const struct apm2_error_detail *why);

/* Copies an encoded event record. */
struct apm2_event *event_of_record(const char *space, struct span record);

bool apm2_fail_forked(struct apm2_error_detail *ret_detail);

/* Its connections were opened before a fork, and libzmq's threads stayed with the parent. */
bool cluster_is_inherited(const struct apm2_cluster *cluster);

/* ---- follow.c ---- */

/* From these validators on, nodes tell who came later. */
void cluster_begin(struct apm2_cluster *cluster, const struct membership *known);
/* A node's answer to "epochs". True: it has more to tell. */
bool cluster_hear(struct apm2_cluster *cluster, struct span answer);

/* Asks the node now and then who the validators are. */
void client_follow(struct apm2_client *client);

/* What to poll, and what came of it. */
zmq_pollitem_t client_poll_item(struct apm2_client *client);
void client_polled(struct apm2_client *client, const zmq_pollitem_t *item);

/* The node cannot help now, but it or another one may soon. */
bool error_is_passing(const char *error);
/* A node that has pruned cannot tell whether an old bundle was applied. If the bundle was first
 * signed at `signed_ms` (clock_boot_ms; 0: not known), after the pruned blocks were made, it was
 * not: then the reply becomes the refusal that a node with all blocks would give. */
void reply_resolve_pruned(struct apm2_reply *reply, uint64_t signed_ms);

/* Of an OUTCOME's event (from 0): the revision that it wrote or granted. 0: none. */
uint64_t reply_revision(const struct apm2_reply *reply, uint32_t event);
/* Likewise: why it was rejected, in words. Empty: the outcome says it all. */
void reply_note(const struct apm2_reply *reply, uint32_t event, char *ret_text, size_t capacity);

/* For so long one connection is read, at most, before others have their turn. */
#define CLIENT_TURN_MS 2u

/* Replaces control characters, with which a node could write on a terminal what it likes. */
void make_printable(char *text);

#endif
