/* The verbs of the admin socket, each passed to the part that answers it. */
#include "services/consensus/node.h"

#define DEFINE_ANSWER(verb, part)                                                                  \
    enum apm_err answer_##verb(void *state, struct span args, struct buf *ret_body)                \
    {                                                                                              \
        return query_##verb(&((struct node *)state)->part, args, ret_body);                        \
    }
NODE_ANSWERS(DEFINE_ANSWER)
#undef DEFINE_ANSWER

static void read_for(void *state, uint64_t ticket, enum read_subject subject, struct span args)
{
    struct node *node = state;

    reads_ask(&node->reads, &(struct asker){.ticket = ticket}, subject, args);
}

static void read_leases(void *state, uint64_t ticket, struct span args)
{
    read_for(state, ticket, READ_LEASES, args);
}

static void read_capabilities(void *state, uint64_t ticket, struct span args)
{
    read_for(state, ticket, READ_CAPABILITIES, args);
}

static void read_actors(void *state, uint64_t ticket, struct span args)
{
    read_for(state, ticket, READ_ACTORS, args);
}

static void read_room(void *state, uint64_t ticket, struct span args)
{
    read_for(state, ticket, READ_ROOM, args);
}

static void read_definitions(void *state, uint64_t ticket, struct span args)
{
    read_for(state, ticket, READ_DEFINITIONS, args);
}

static void read_event(void *state, uint64_t ticket, struct span args)
{
    read_for(state, ticket, READ_EVENT, args);
}

static void approve(void *state, uint64_t ticket, struct span args)
{
    struct node *node = state;

    approve_begin(&node->epochs, ticket, args);
}

static void replace_root(void *state, uint64_t ticket, struct span args)
{
    struct node *node = state;

    root_change_begin(&node->clients, ticket, args);
}

const struct admin_query node_queries[] = {
    {"status", "this node's view of consensus", answer_status, NULL},
    {"validators", "the validators and who leads", answer_validators, NULL},
    {"namespaces", "the namespaces, and how much stands in them", answer_namespaces, NULL},
    {"roots", "the root capabilities of a namespace", answer_roots, NULL},
    {"states", "the saved states, and which validators agree with them", answer_states, NULL},
    {"prune", "applies ledger_retention at once, or says how far that is", answer_prune, NULL},
    {"rebase", "copies the newest certified state into the database again", answer_rebase, NULL},
    {"verified", "takes the result of a check of the whole ledger", answer_verified, NULL},
    {"parameters", "the parameters of genesis as they are now", answer_parameters, NULL},
    {"siblings", "takes what the metrics exporter says of this node's other services",
     answer_siblings, NULL},
    {"votes", "who voted for each of the last blocks", answer_votes, NULL},
    {"trace", "when a block reached each stage here", answer_trace, NULL},
    {"why", "what consensus is waiting for, and since when", answer_why, NULL},
    {"block_time", "how block time stands to the clocks", answer_block_time, NULL},
    {"made_ahead", "capabilities that were made while block time was ahead", answer_made_ahead,
     NULL},
    {"accept_clock", "trusts this host's clock after a step", answer_accept_clock, NULL},
    {"transfer", "transfer leadership", answer_transfer, NULL},
    {"account", "whether an actor is known, and a nonce it has not used", answer_account, NULL},
    {"leases", "leases in force", NULL, read_leases},
    {"capabilities", "capabilities and their state", NULL, read_capabilities},
    {"full_share", "the capability that allows an actor no further lease or grant",
     answer_full_share, NULL},
    {"room", "the limits, and which of them refuses an actor", NULL, read_room},
    {"actors", "actors' keys and their state", NULL, read_actors},
    {"definitions", "the registered versions of types", NULL, read_definitions},
    {"approve", "approves a change of the validators with this node's key", NULL, approve},
    {"replace_root", "submits a new root that T0 has approved", NULL, replace_root},
    {"ignore", "takes no votes from a validator whose removal waits", answer_ignore, NULL},
    {"force", "lets one change of the validators pass even if it ends the quorum", answer_force,
     NULL},
    {"invite", "makes or revokes an invitation to become a validator", answer_invite, NULL},
    {"invited", "the cluster's genesis, for a node with an invitation", answer_invited, NULL},
    {"join", "takes the card of a node with an invitation, and says how its request stands",
     answer_join, NULL},
    {"judge_card", "whether a validator with this card could still be added", answer_judge_card,
     NULL},
    {"epochs", "why each epoch may begin, and the newest validators' cards", answer_epochs, NULL},
    {"learn", "takes newer epochs and cards from anybody, if they prove right", answer_learn, NULL},
    {"recover", "goes on with the validators that T0 names, because the quorum is lost",
     answer_recover, NULL},
    {"pause", "proposes nothing while the pause file is there", answer_pause, NULL},
    {"from_state", "lets this node give up its stored blocks for a certified state",
     answer_from_state, NULL},
    {"standing", "whether this node could take part in a recovery", answer_standing, NULL},
    {"event_get", "outcome of a bundle or record", NULL, read_event},
    {NULL, NULL, NULL, NULL},
};
