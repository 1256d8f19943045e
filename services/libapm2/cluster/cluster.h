/*
 * cluster - what a program knows of a cluster, and the keys and events that it makes for it.
 */
#ifndef APM2_LIBRARY_CLUSTER_H
#define APM2_LIBRARY_CLUSTER_H

#include <sys/types.h>

#include "common/platform/json/event_json.h"
#include "common/platform/keys/lineage.h"
#include "common/pure/base/hlc.h"
#include "common/pure/wire/wire.h"
#include "services/libapm2/apm2.h"
#include "services/libapm2/apm2_command.h"
#include "services/libapm2/cluster/known_types.h"
#include "services/libapm2/base/io.h"
#include "services/libapm2/base/failure.h"
#include "services/libapm2/base/file_version.h"
#include "services/libapm2/base/timing.h"

/* A validators.json that others may write while this program runs. */
struct validators_file {
    char dir[256]; /* "": there is none */
    struct file_version version;
    struct membership *later; /* its content, if that was of a later epoch than the known one */
};

struct apm2_cluster {
    struct genesis *genesis;
    char shown_path[96];       /* of genesis, for hints */
    struct succession *newest; /* as far as nodes have proved it; cards may be missing */
    uint64_t newest_recovered_epoch;
    /* These five take over what `newest` says whenever it has all cards. */
    struct membership members; /* whom clients connect to; only its cards are ever newer */
    uint64_t departed;         /* a bit for each of the members that is no validator any more */
    uint64_t epoch;
    uint64_t recovered_epoch; /* of the last recovery since it was opened; 0: there was none */
    uint64_t n_cards_taken;

    struct validators_file beside_genesis, of_node;
    uint64_t looked_ms;         /* at these files */
    bool writes_file;           /* the one beside genesis */
    bool is_unkept;             /* that file lacks what has been learned, because writing failed */
    struct lineage lineage;     /* the epochs of the last proof; n = 0: there was none */
    struct io_network *network; /* nullptr until the first client */
    const char *local_socket;   /* of the only node that is asked; nullptr: its client port */
    pid_t process;              /* that has opened clients; 0: none has */
    bool is_lone_host;          /* see apm2_cluster_of_host */
    enum client_queue queue;    /* of each client */
    struct hlc hlc;             /* stamps of the events made here: no two alike, in order */
    struct known_types types;
    bool is_doubted[VALIDATORS_MAX];         /* of the members: see apm2_cluster_doubts */
    bool has_confirmed_last[VALIDATORS_MAX]; /* it had answered when a panel last agreed */
};

struct apm2_key {
    struct sign_pair pair;
    /* The rest is set only if another program holds the secret. Such a key signs in once, before
     * any deadline runs, and all its connections then use the same temporary pair. */
    apm2_signer *signer;
    struct curve_pair connection;
    struct sig proof;
};

struct apm2_event {
    char space[ID_BYTES_MAX + 1];
    size_t size;
    uint8_t bytes[]; /* event record */
};

/* The caller writes the record, and sets its size. */
struct apm2_event *event_with_room(const char *space, size_t capacity);
/* Copies an encoded event record. */
struct apm2_event *event_of_record(const char *space, struct span record);

/* Its connections were opened before a fork, and libzmq's threads stayed with the parent. */
bool cluster_is_inherited(const struct apm2_cluster *cluster);

/* The node's index among the members, or their number if it is none. Indices may change. */
uint32_t member_index(const struct membership *members, const char *node);

/* Reports a file that could not be read, or the lack of descriptors if that was the cause. */
bool cluster_fail_to_read(struct apm2_error_detail *ret_detail, enum apm_err err, const char *text);

/* ---- key.c ---- */

/* Only a key with a signer can fail or block. */
bool key_sign(const struct apm2_key *key, struct span statement, struct sig *ret_sig,
              struct apm2_error_detail *ret_detail);
/* The pair that this key's connections must use. nullptr if any will do, or if `key` is nullptr. */
const struct curve_pair *key_connection_pair(const struct apm2_key *key);
/* Returns the proof with which that connection reads as this key. */
struct sig key_sign_in(const struct apm2_key *key, const struct hash *chain,
                       const struct curve_key *connection);
void key_wipe(struct apm2_key *key);

/* ---- follow.c ---- */

/* From these validators on, nodes tell who came later. */
void cluster_begin(struct apm2_cluster *cluster, const struct membership *known);
/* Likewise with those of the file in `dir`, or else of genesis. `file` is then looked at. */
void cluster_begin_with_file(struct apm2_cluster *cluster, const char *dir,
                             struct validators_file *file);
/* Before the first client: takes over what another handle of this process has learned. */
void cluster_inherit(struct apm2_cluster *cluster, const struct membership *learned);
/* Reads the files that have changed, unless it has looked within this time. */
void cluster_look(struct apm2_cluster *cluster, uint64_t interval_ms);
/* The validators of a later epoch that a file names, and no node has proved yet. nullptr: none. */
const struct membership *cluster_unproven(const struct apm2_cluster *cluster);

enum hearing {
    HEARD_NOTHING, /* or what does not hold */
    HEARD_CLAIM,   /* of a later epoch, without its proof */
    HEARD_PART,    /* the node has more to prove */
    HEARD_ALL,
};

/* A node's answer to "epochs". */
enum hearing cluster_hear(struct apm2_cluster *cluster, struct span answer);

#endif
