/* Reads of clients elsewhere: for actors, who prove their key once per connection. */
#include "services/consensus/reads/reads.h"
#include "common/platform/os/log.h"
#include "services/consensus/query/query.h"

/* What the asker may read there is decided once the node is current. */
static bool may_enter(const struct reads *reads, const struct asker *asker, struct span space)
{
    const struct read_scope scope = reads_scope(reads, asker, space);

    return read_right_allows(&scope, &(struct read_item){.subject = SUBJECT_CLUSTER});
}

/* lookup.c and pages.c ask again, once they know the namespace. */
static bool may_ask(const struct reads *reads, const struct asker *asker,
                    struct read_request *request)
{
    struct span space = log_text(NAMESPACE_KERNEL);

    if (query_audience(request->id) != AUDIENCE_READER)
        return true;
    (void)read_request_space(request, &space);
    return may_enter(reads, asker, space);
}

bool reads_may_lack_right(const struct reads *reads, struct read_request *request)
{
    const struct authority *authority = replica_authority_now(reads->replica);
    const struct asker asker = {.actor = request->actor};
    struct span space;

    if (!authority_holds_any(authority, &request->actor, reads_now_ms(reads)))
        return true;
    /* Other reads that name no namespace ask for the right only once they are current. */
    if (read_request_space(request, &space))
        return !may_enter(reads, &asker, space);
    return !may_ask(reads, &asker, request);
}

bool reads_admit_actor(struct reads *reads, const struct asker *asker, const struct key *connection,
                       const struct sig *proof)
{
    const struct authority *authority = replica_authority(reads->replica);
    struct actor_view actor;

    if (asker_is_operator(asker))
        return true;
    /* Reject unknown keys before verifying the signature, which is expensive. */
    if (!authority_find_actor(authority, &asker->actor, &actor))
        reads_deny(
            reads, asker, false, "only actors of this cluster may read or report",
            "name an actor's key with --key; this one has no capability, or has lost its last");
    else if (actor.is_rotated)
        reads_deny(reads, asker, false,
                   "this key has been rotated, and only its successor may read or report",
                   "name the new key with --key");
    else if (!authority_holds_any(authority, &asker->actor, reads_now_ms(reads)))
        reads_deny(reads, asker, false,
                   "this key's capabilities have all ended, so it may no longer read",
                   "have it granted a new one, or name another key with --key");
    else if (!reader_proofs_check(&reads->proofs, connection, &asker->actor, proof))
        reads_refuse(reads, asker, APM_ERR_DENIED,
                     "the signature does not prove that this connection is the actor's",
                     "connect again");
    else
        return true;
    return false;
}

void reads_ask_as_actor(struct reads *reads, const struct client_ref *client,
                        const struct key *connection, struct read_request *request)
{
    const struct asker asker = {.client = *client, .actor = request->actor};

    if (!reads_admit_actor(reads, &asker, connection, &request->proof))
        return;
    if (!may_ask(reads, &asker, request))
        reads_refuse_scope(reads, &asker, &(struct read_scope){.extent = EXTENT_NOTHING});
    else if (request->id == QUERY_page)
        reads_ask_page(reads, &asker, request);
    else
        reads_ask(reads, &asker, request->id, &request->args);
}

/* Before a holder can renew or release, it has to learn who the validators are, which lease is on
 * its resource, and the height. */
static enum when_full when_full(struct read_request *request)
{
    const enum query_id id = request->id;
    char resource[EVENT_RESOURCE_MAX + 1];

    if (id == QUERY_epochs)
        return WHEN_FULL_SERVE;
    if (request->args.text.size > 2 * KIB)
        return WHEN_FULL_REFUSE;
    const bool is_for_holder = (id == QUERY_account && query_flag(&request->args, "renewal")) ||
                               (id == QUERY_leases && query_resource(&request->args, resource));
    return is_for_holder ? WHEN_FULL_SERVE : WHEN_FULL_REFUSE;
}

bool reads_admit_connection(struct reads *reads, const struct client_ref *client,
                            const struct key *connection, struct read_request *request)
{
    return clients_is_admitted(reads->clients, client) ||
           !authority_holds_any(replica_authority_now(reads->replica), &request->actor,
                                reads_now_ms(reads)) ||
           !reader_proofs_check(&reads->proofs, connection, &request->actor, &request->proof) ||
           clients_admit_connection(reads->clients, client, &request->actor, when_full(request));
}
