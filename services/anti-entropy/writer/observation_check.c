/* Whether this node may write an observation into its own feeds. */
#include "services/anti-entropy/writer/observation_writer.h"

#include "common/platform/os/log.h"
#include "common/pure/governance/notice.h"

static const char *fault_of(const struct wire_observe_put *put, bool has_reports)
{
    if (!feed_text_is_valid(put->space, ID_BYTES_MAX, false))
        return "namespace: letters, digits and . _ - : / only, at most 64";
    if (!feed_text_is_valid(put->kind, ID_BYTES_MAX, false))
        return "kind: letters, digits and . _ - : / only, at most 64";
    if (!feed_id_is_valid(put->key))
        return "id: printable ASCII without spaces only, at most 512";
    if (!has_reports && feed_needs_reports(put->kind, put->key))
        return "id: before version 4 of the rules, letters, digits and . _ - : / only, at most 128";
    if (!fold_takes(put->kind, put->payload))
        return "payload: a counter takes whole numbers from 0 on, up to 9223372036854775807";
    if (feed_share_of(put->space) == SHARE_GOVERNANCE && !notice_is_kind(put->kind))
        return "namespace: " FEEDS_GOVERNANCE " is reserved for proposals and approvals";
    return put->payload.size == 0 ? "payload: is empty" : nullptr;
}

static bool is_namespace(const struct observation_writer *writer, struct span space)
{
    return feed_share_of(space) != SHARE_TELEMETRY ||
           ledger_find(writer->roster->ledgers, space) != nullptr;
}

static bool has_left(const struct observation_writer *writer)
{
    const struct membership *members = &writer->roster->members.members;

    for (uint32_t i = 0; writer->roster->self >= members->n && i < members->ever.n; i++)
        if (key_eq(&members->ever.list[i].key, &writer->roster->feed_key.public_key))
            return true;
    return false;
}

/* The other nodes would not fetch what is beyond the share. The monitor writes evidence with
 * `once`, which `apm2 observe put` never sets: other writers get half of that share. */
static bool fits_share(const struct observation_writer *writer, const struct asker *asker,
                       const struct wire_observe_put *what, uint64_t room)
{
    const enum feed_share share = feed_share_of(what->space);
    const struct span self = log_text(feed_roster_name_of(writer->roster, writer->roster->self));
    uint64_t max = feed_share_bytes(share, conf_bytes(writer->env->conf, SETTING_author_share));

    if (share == SHARE_EVIDENCE && what->once == 0)
        max /= 2;
    room += writer->reserved[share];
    return feeds_share_used(&writer->replicator->exchange.feeds, self, share) + room <= max &&
           shares_used(writer->shares, writer->roster->self, share) + room <=
               (asker->makes_room ? 2 * max : max);
}

enum apm_err observation_check(const struct observation_writer *writer, const struct asker *asker,
                               const struct wire_observe_put *what, uint64_t room,
                               struct error_detail *ret_detail)
{
    const char *fault =
        asker->is_relayed ? nullptr : fault_of(what, feed_roster_has_reports(writer->roster));

    if (fault != nullptr)
        return explain(ret_detail, APM_ERR_BAD_INPUT, "%s", fault);
    if (!is_namespace(writer, what->space))
        return explain(ret_detail, APM_ERR_NOT_FOUND,
                       "this node knows no such namespace: see apm2 namespace list");
    const char *node = feed_roster_name_of(writer->roster, writer->roster->self);
    if (!asker->is_relayed && space_set_has(&writer->roster->joint, what->space) &&
        !notice_is_kind(what->kind) && !joint_id_is_of_node(what->key, log_text(node)))
        return explain(ret_detail, APM_ERR_REJECTED, JOINT_KEYLESS_FORMAT, node);
    if (has_left(writer))
        return explain(
            ret_detail, APM_ERR_REJECTED,
            "this node is no validator any more, so nobody would get it: ask another node");
    if (!feed_store_is_up(writer->store))
        return explain(ret_detail, APM_ERR_DB_UNREACHABLE, "this node's database does not answer");
    if (!fits_share(writer, asker, what, room))
        return explain(ret_detail, APM_ERR_REJECTED,
                       "this node's share for %s is full: raise author_share on every node",
                       feed_share_of(what->space) == SHARE_GOVERNANCE ? "governance"
                                                                      : "observations");
    return APM_OK;
}
