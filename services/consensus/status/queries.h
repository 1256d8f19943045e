/*
 * queries - the verbs of the admin socket, and what their answers share.
 *
 * Private to services/consensus. A query answers at once from memory; those that read
 * the store answer later by ticket. Arguments are one small JSON object.
 */
#ifndef APM2_QUERIES_H
#define APM2_QUERIES_H

#include "common/platform/service/admin_json.h"
#include "services/consensus/node.h"

/* Arguments: false, or the fallback, when absent or of another type. */
bool query_flag(struct span args, const char *name);
bool query_has(struct span args, const char *name);
uint64_t query_u64(struct span args, const char *name, uint64_t fallback);
bool query_text(struct span args, const char *name, char ret_text[ID_BYTES_MAX + 1]);
bool query_resource(struct span args, char ret_resource[EVENT_RESOURCE_MAX + 1]);
bool query_key(struct span args, const char *name, struct key *ret_key);
bool query_hash(struct span args, const char *name, struct hash *ret_hash);

/* Says what is wrong with the arguments that select objects; NULL: nothing. If the node ignored a
 * bad one, it would list all leases when it was asked for one. */
const char *query_filter_flaw(struct span args);

/* While the node still executes its blocks, it knows an old state. True: the body says so, and
 * NOT_CURRENT is the result. */
bool query_finds_it_loading(const struct node *node, struct buf *ret_body);
/* The same, only for those who ask with "loaded" because they derive a change from the answer. */
bool query_comes_too_early(const struct node *node, struct span args, struct buf *ret_body);

/* status.c */
enum apm_err query_status(void *state, struct span args, struct buf *ret_body);
enum apm_err query_validators(void *state, struct span args, struct buf *ret_body);
enum apm_err query_namespaces(void *state, struct span args, struct buf *ret_body);
enum apm_err query_transfer(void *state, struct span args, struct buf *ret_body);

/* health.c */
enum apm_err query_siblings(void *state, struct span args, struct buf *ret_body);

/* votes.c */
enum apm_err query_votes(void *state, struct span args, struct buf *ret_body);

/* blocks.c */
enum apm_err query_trace(void *state, struct span args, struct buf *ret_body);

/* why.c */
enum apm_err query_why(void *state, struct span args, struct buf *ret_body);

/* objects.c: as executed here; reads.h makes sure that this is current */
enum apm_err query_account(void *state, struct span args, struct buf *ret_body);
enum apm_err query_leases(void *state, struct span args, struct buf *ret_body);
enum apm_err query_capabilities(void *state, struct span args, struct buf *ret_body);
/* Tells the prefix that a session names its own lease after: see authority_find_scope. */
enum apm_err query_lease_scope(void *state, struct span args, struct buf *ret_body);
enum apm_err query_full_share(void *state, struct span args, struct buf *ret_body);
enum apm_err query_actors(void *state, struct span args, struct buf *ret_body);

/* approve.c: the node's key signs that its operators want a change of the validators */
void approve_begin(struct node *node, const struct asker *asker, struct span args);

/* epochs/inviting.c. The next two are answered to anybody who knows an invitation's secret. */
enum apm_err query_invite(void *state, struct span args, struct buf *ret_body);
enum apm_err query_invited(void *state, struct span args, struct buf *ret_body);
enum apm_err query_join(void *state, struct span args, struct buf *ret_body);
enum apm_err query_judge_card(void *state, struct span args, struct buf *ret_body);

/* epochs/visiting.c. Answered to anybody. */
enum apm_err query_epochs(void *state, struct span args, struct buf *ret_body);
enum apm_err query_learn(void *state, struct span args, struct buf *ret_body);

/* peers/ignored.c */
enum apm_err query_ignore(void *state, struct span args, struct buf *ret_body);

/* parameters.c */
enum apm_err query_parameters(void *state, struct span args, struct buf *ret_body);

/* recover.c: T0 says who goes on, and from where */
enum apm_err query_recover(void *state, struct span args, struct buf *ret_body);

/* lookup.c: the outcome of a bundle, or a record */
void lookup_begin(struct node *node, const struct asker *asker, struct span args);

#endif
