/*
 * session - the one session of the client library that a run of the command has.
 *
 * All operations share it, so that a look-up on the side costs a request and no new connections.
 * A second one is opened only for terms that the first cannot meet: another key, another cluster,
 * or the word of one node. Sessions last until sessions_end, and nobody else frees them. Only the
 * main thread may use this module.
 */
#ifndef APM2_CLI_SESSION_H
#define APM2_CLI_SESSION_H

#include "services/cli/ops/cluster/cluster.h"
#include "services/libapm2/apm2_command.h"

/* For a read that the validators refuse. The usual hint for DENIED is about files. */
#define READ_SESSION_DENIED_HINT "name a key that may read the namespace, with --key or APM2_KEY"

/* A session begins with the target's node, or else with the cluster's first. */
struct session_terms {
    const struct apm2_key *key; /* nullptr: the target's key is read, if there is one */
    bool is_only_node;          /* it never turns to another node */
    bool trusts_node;           /* that node's word will do */
    bool uses_socket;           /* that node is asked over its local socket, without a key */
    bool is_for_renewal;        /* as in struct apm2_setup */
    bool is_for_queries;        /* only ask_elsewhere uses it, and may end it at any time */
};

struct session {
    struct cluster cluster;
    uint32_t node; /* the first one, as an index in `cluster` */
    struct session_terms terms;
    struct apm2_cluster *chain;
    struct apm2_key *key;         /* nullptr: it has none */
    struct apm2_session *library; /* nullptr: it is not connected */
    bool is_checked;              /* since it was connected, a node has recognised the key */

    char *local_socket;
    struct session *next;
};

/* Connects for reads that f + 1 validators confirm. `key` is as in the terms. */
[[nodiscard]] enum apm_err session_open(const struct target *target, const struct apm2_key *key,
                                        struct session **ret_session,
                                        struct command_error *ret_error);
/* The same, but it takes one node's word if the target asks for that. A node on this host then
 * needs no key. */
[[nodiscard]] enum apm_err session_open_as_asked(const struct target *target,
                                                 struct session **ret_session,
                                                 struct command_error *ret_error);
/* Does the target ask for one node's word? USAGE: it contradicts itself. */
[[nodiscard]] enum apm_err session_wants_one_node(const struct target *target, bool *ret_wants_one,
                                                  struct command_error *ret_error);

/* The two steps of opening. The first only reads files, so a process may still fork after it. */
[[nodiscard]] enum apm_err session_find(const struct cluster *cluster, const char *node,
                                        struct session_terms terms, struct session **ret_session,
                                        struct command_error *ret_error);
[[nodiscard]] enum apm_err session_connect(struct session *session, const struct target *target,
                                           struct command_error *ret_error);

/* Is the session's first node one of the validators? Only while it is not connected. */
bool session_begins_with_validator(const struct session *session);

/* Ends all calls, releases the leases that it holds, and names the nodes that have contradicted the
 * others. It can be connected again. */
void session_disconnect(struct session *session);
/* For all sessions: before a fork, and before a long time without requests. */
void sessions_disconnect(void);

/* Frees one session, so that the next reads the validators' addresses and keys again; and all. */
void session_end(struct session **session);
void sessions_end(void);

/* Converts the library's error into an operation's, and returns its err. */
enum apm_err command_fail_detail(struct command_error *error, const struct apm2_error_detail *why);

#endif
