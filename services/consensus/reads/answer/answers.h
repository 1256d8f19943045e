/*
 * answers - the answers to queries, from the state that this node has executed.
 *
 * These functions do not wait until that state is current; serve/reads.c calls them once it is. A
 * query_<verb> belongs to a row of schemas/queries.def.
 */
#ifndef APM2_READS_ANSWERS_H
#define APM2_READS_ANSWERS_H

#include "services/consensus/reads/reads.h"

struct page_question;
struct row;

/* objects.c and room.c: leases, capabilities, actors, and the room that is left for them. */
enum apm_err query_account(const struct reads *reads, struct query_args *args,
                           struct buf *ret_body);
enum apm_err query_leases(const struct reads *reads, struct query_args *args, struct buf *ret_body);
enum apm_err query_capabilities(const struct reads *reads, struct query_args *args,
                                struct buf *ret_body);
enum apm_err query_room(const struct reads *reads, struct query_args *args, struct buf *ret_body);
enum apm_err query_full_share(const struct reads *reads, struct query_args *args,
                              struct buf *ret_body);
enum apm_err query_actors(const struct reads *reads, struct query_args *args, struct buf *ret_body);
/* Tells the prefix that a session names its own lease after: see authority_find_scope. */
enum apm_err query_lease_scope(const struct reads *reads, struct query_args *args,
                               struct buf *ret_body);

/* May the scope's reader see this lease, capability or actor? */
bool objects_shows_row(const struct read_scope *scope, const struct row *row);
/* NOT_FOUND: there is no such namespace, and the body says so. */
enum apm_err objects_check_space(const struct reads *reads, const char *name, struct buf *ret_body);

/* definitions.c, members.c, namespaces.c, parameters.c, wide_readers.c, and room.c for a key's
 * member. */
enum apm_err query_creator(const struct reads *reads, struct query_args *args,
                           struct buf *ret_body);
enum apm_err query_members(const struct reads *reads, struct query_args *args,
                           struct buf *ret_body);
enum apm_err query_definitions(const struct reads *reads, struct query_args *args,
                               struct buf *ret_body);
enum apm_err query_key_member(const struct reads *reads, struct query_args *args,
                              struct buf *ret_body);
enum apm_err query_key_names(const struct reads *reads, struct query_args *args,
                             struct buf *ret_body);
/* Of all namespaces, so only for the node's operators. */
enum apm_err query_definition_summary(const struct reads *reads, struct query_args *args,
                                      struct buf *ret_body);
enum apm_err query_namespaces(const struct reads *reads, struct query_args *args,
                              struct buf *ret_body);
enum apm_err query_wide_reads(const struct reads *reads, struct query_args *args,
                              struct buf *ret_body);
enum apm_err query_parameters(const struct reads *reads, struct query_args *args,
                              struct buf *ret_body);

/* pages.c: a page of a list that clients confirm. Only for actors. */
void pages_answer(struct reads *reads, const struct asker *asker, struct page_question *question);

/* lease_await.c: what has become of a waiter's place. */
void lease_await_ask(struct reads *reads, const struct asker *asker, struct query_args *args);
void lease_await_turn(struct reads *reads, uint64_t now_ms);
void lease_await_stop(struct reads *reads);

#endif
