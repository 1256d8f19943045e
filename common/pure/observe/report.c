/* Decodes and checks reports, both as clients send them and as feeds carry them, and verifies their
 * signatures. */
#include "common/pure/observe/report.h"

#include "common/pure/base/hash.h"
#include "common/pure/cert/cert.h"
#include "common/pure/feed/feed_share.h"
#include "common/pure/fold/fold.h"
#include "common/pure/observe/claim.h"

const char *report_right(uint64_t op)
{
    return op == REPORT_REMOVE ? "observe/remove" : "observe/put";
}

const char *report_item_flaw(const struct wire_reported *item)
{
    const enum fold_rule rule = fold_rule_of(item->kind);

    if (item->op >= REPORT_OPS)
        return "op: must be put, add or remove";
    if (item->id.size == 0 || !feed_id_is_valid(item->id))
        return "id: must be 1 to 512 printable ASCII characters, without spaces";
    if (!feed_text_is_valid(item->kind, ID_BYTES_MAX, item->op == REPORT_REMOVE))
        return "kind: must be 1 to 64 letters, digits and . _ - : /";
    if (item->file.size > 0 && (item->op != REPORT_PUT || rule == FOLD_COUNTER))
        return "file: only a put can have one, and not to a counter";
    if (item->op == REPORT_REMOVE)
        return item->value.size == 0 || rule == FOLD_SET
                   ? nullptr
                   : "only a set's members can be removed by their value: give a kind such as "
                     "set:hosts";
    if (report_op_is_amount(item->op) && rule != FOLD_COUNTER)
        return "kind: only a counter can be added to, as in counter:done";
    if (!fold_takes(item->kind, item->value))
        return "value: a counter takes whole numbers from 0 to 9223372036854775807";
    return item->value.size == 0 ? "value: is missing" : nullptr;
}

static void summarise(struct report_summary *summary, const struct wire_reported *item)
{
    const enum fold_rule rule = fold_rule_of(item->kind);

    summary->removes |= item->op == REPORT_REMOVE;
    summary->writes |= item->op != REPORT_REMOVE;
    summary->subtracts |= item->op == REPORT_SUBTRACT;
    summary->has_once |= rule == FOLD_ONCE;
    summary->has_amounts |= report_op_is_amount(item->op);
    summary->accumulates |= item->op != REPORT_PUT || rule == FOLD_SET || rule == FOLD_ONCE;
    if (summary->first_id.size == 0 || entry_key_cmp(item->id, summary->first_id) < 0)
        summary->first_id = item->id;
    if (entry_key_cmp(item->id, summary->last_id) > 0)
        summary->last_id = item->id;
}

const char *report_summarise(struct span bytes, struct wire_signed_report *ret_report,
                             struct report_summary *ret_summary)
{
    struct report_summary summary = {.removes = false};
    struct wire_signed_report report;
    struct wire_reported item;
    struct span blob;

    /* The limit on the stamp keeps the items' stamps, which count up from it, far from
     * overflowing. */
    if (wire_decode_as(WIRE_signed_report, bytes, &report) != WIRE_OK || report.items.n == 0 ||
        report.stamp == 0 || report.stamp > INT64_MAX / 2)
        return "the report is malformed";
    if (!feed_text_is_valid(report.space, ID_BYTES_MAX, false) ||
        feed_share_of(report.space) == SHARE_GOVERNANCE)
        return "namespace: is not one that takes reports";
    if (!feed_id_is_valid(report.instance))
        return "instance: must be printable ASCII, without spaces";
    for (size_t cursor = 0; blobs_next(&report.items, &cursor, &blob);) {
        if (wire_decode_as(WIRE_reported, blob, &item) != WIRE_OK)
            return "an item of the report is malformed";
        const char *flaw = report_item_flaw(&item);
        if (flaw != nullptr)
            return flaw;
        if (item.op == REPORT_REMOVE && key_is_zero(&report.actor))
            return "a removal needs an actor's key";
        summarise(&summary, &item);
    }
    *ret_report = report;
    *ret_summary = summary;
    return nullptr;
}

const char *report_decode(struct span bytes, struct wire_signed_report *ret_report)
{
    struct report_summary summary;

    return report_summarise(bytes, ret_report, &summary);
}

bool report_next(const struct wire_signed_report *report, size_t *cursor,
                 struct wire_reported *ret_item)
{
    struct span blob;

    return blobs_next(&report->items, cursor, &blob) &&
           wire_decode_as(WIRE_reported, blob, ret_item) == WIRE_OK;
}

struct hash report_id(struct span bytes)
{
    const struct span body = span_of(bytes.data, bytes.size - sizeof(struct sig));

    return hash_tagged(REPORT_TAG, &body, 1);
}

void report_statement(const struct hash *chain, const struct hash *id,
                      uint8_t ret_bytes[REPORT_STATEMENT_BYTES])
{
    memcpy(ret_bytes, REPORT_TAG, sizeof(REPORT_TAG));
    memcpy(ret_bytes + sizeof(REPORT_TAG), chain->b, sizeof(chain->b));
    memcpy(ret_bytes + sizeof(REPORT_TAG) + sizeof(chain->b), id->b, sizeof(id->b));
}

bool report_verify(const struct hash *chain, const struct hash *id,
                   const struct wire_signed_report *report)
{
    uint8_t statement[REPORT_STATEMENT_BYTES];

    report_statement(chain, id, statement);
    return key_is_zero(&report->actor) ||
           sig_check_ed25519(&report->actor, span_of(statement, sizeof(statement)),
                             &report->signature);
}

/* Decodes a record's payload in the form of rules 4 (a report alone) or of rules 5 (claims, with or
 * without a report). */
static bool decode_either_form(struct span payload, struct wire_attested_report *ret_outer)
{
    struct wire_carried_report plain;

    if (wire_decode_as(WIRE_carried_report, payload, &plain) == WIRE_OK) {
        *ret_outer = (struct wire_attested_report){.seen = plain.seen, .report = plain.report};
        return plain.report.size > 0;
    }
    return wire_decode_as(WIRE_attested_report, payload, ret_outer) == WIRE_OK &&
           ret_outer->claims.n > 0;
}

bool carried_decode(const struct wire_feed_record *record, struct carried *ret_carried)
{
    struct wire_attested_report outer;
    struct wire_author_claim claim;
    struct span bytes;

    if (!decode_either_form(record->payload, &outer))
        return false;
    struct carried carried = {.bytes = outer.report, .seen = outer.seen, .claims = outer.claims};
    /* A report comes with at most one claim, which must be about its signing key. */
    const bool has_report = outer.report.size > 0;
    if (has_report &&
        (report_summarise(outer.report, &carried.report, &carried.summary) != nullptr ||
         !span_eq(carried.report.space, record->space) || outer.claims.n > 1))
        return false;
    for (size_t cursor = 0; blobs_next(&outer.claims, &cursor, &bytes);)
        if (!claim_decode(bytes, &claim) ||
            (has_report && !key_eq(&claim.key, &carried.report.actor)))
            return false;
    if (has_report)
        carried.id = report_id(outer.report);
    *ret_carried = carried;
    return true;
}
