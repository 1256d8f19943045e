/* Checks a record, and makes the row that is stored. */
#include "services/byzantine-monitor/monitor.h"

#include "common/platform/os/log.h"

/* Evidence that accuses nobody takes one row for each member, kind, type and minute. */
constexpr unsigned SIGHTING_MINUTE_MS = 60000;

static struct hash sighting_id(const struct wire_evidence *evidence, uint64_t at_ms)
{
    uint8_t bytes[256];
    struct wire_evidence about = *evidence;

    about.term = 0;
    about.seq = at_ms / SIGHTING_MINUTE_MS;
    about.first = about.second = span_of(nullptr, 0);
    const struct span part =
        span_of(bytes, wire_encode(WIRE_evidence, &about, bytes, sizeof(bytes)));
    return hash_tagged("apm2/sighting/1", &part, 1);
}

/* Proofs of epochs hold only the digests of ids. nullptr: not known here. */
static const char *find_name(const struct monitor *monitor, const struct lineage_epoch *epoch,
                             uint64_t validator)
{
    const struct feed_keys *ever = &monitor->members.members.ever;

    for (uint32_t i = 0; i < ever->n; i++)
        if (lineage_is_named(epoch, validator, ever->list[i].author))
            return ever->list[i].author;
    return nullptr;
}

enum judgement monitor_judge(const struct monitor *monitor, const struct claim *claim,
                             struct store_row *ret_row)
{
    struct wire_evidence evidence;

    if (wire_decode_as(WIRE_evidence, claim->record, &evidence) != WIRE_OK)
        return JUDGEMENT_REFUSED;
    if (evidence.epoch > lineage_newest(&monitor->lineage))
        return JUDGEMENT_TOO_EARLY;
    const struct lineage_epoch *epoch = lineage_find(&monitor->lineage, evidence.epoch);
    if (epoch == nullptr || evidence.validator >= epoch->set.n)
        return JUDGEMENT_REFUSED;
    enum evidence_verdict verdict = evidence_verify(&epoch->set, claim->record, &evidence);
    if (verdict != EVIDENCE_PROVEN && verdict != EVIDENCE_NOT_ATTRIBUTABLE)
        return JUDGEMENT_REFUSED;
    const char *name = find_name(monitor, epoch, evidence.validator);
    if (name == nullptr)
        return JUDGEMENT_TOO_EARLY;
    *ret_row = (struct store_row){
        .id = verdict == EVIDENCE_PROVEN ? evidence_id(&evidence)
                                         : sighting_id(&evidence, claim->at_ms),
        .kind = evidence.kind,
        .what = evidence.what,
        .is_attributable = verdict == EVIDENCE_PROVEN,
        .validator = evidence.validator,
        .validator_id = log_text(name),
        .rank = {evidence.epoch, evidence.term, evidence.seq},
        .n = verdict == EVIDENCE_PROVEN ? 1 : claim->n,
        .first_ms = claim->at_ms,
        .last_ms = claim->at_ms,
        .record = claim->record,
    };
    return JUDGEMENT_HOLDS;
}
