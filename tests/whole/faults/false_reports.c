/* The lies about observations. A liar can sign only with keys of its own, and replay what it saw.
 */
#include "tests/whole/faults/false_reports.h"

#include "common/pure/observe/report.h"
#include "tests/support/fake_sig.h"
#include "tests/whole/system/wrap.h"
#include "tests/whole/workloads/reports.h"

constexpr unsigned SEEN_MAX = 64;
#define SMALL_BYTES (2u * KIB)

enum lie {
    FALSE_CLAIMS,
    MISSING_CLAIMS,
    REPLAYED_REPORTS,
    LONE_REMOVALS,
    WITHHELD_FEEDS,
    FALSE_ANCHORS,
    FALSE_ENTRIES,
    FORGED_WRITES, /* this and the next only in runs with a joint namespace */
    KEYLESS_WRITES,
    LIES
};

static const char *const names[LIES] = {"false claims",  "missing claims", "replayed reports",
                                        "lone removals", "withheld feeds", "false anchors",
                                        "false entries", "forged writes",  "keyless writes"};

static_assert(LIES <= LIES_MAX);

static const struct key thief = {{0xba, 0xd0}};
/* Relayed reports of all nodes, which a liar could take from their feeds. */
static struct span seen[SEEN_MAX];
static uint32_t n_seen;

static bool tells(const struct site *site, enum lie lie)
{
    return true_us < site->lies.about_reports_until_us[lie];
}

/* The bytes are never freed. */
static struct span encoded(enum wire_id id, const void *message)
{
    static uint8_t scratch[FRAME_BYTES_MAX];

    return model_copy(span_of(scratch, wire_encode(id, message, scratch, sizeof(scratch))));
}

/* ---- claims ---- */

/* It splits an author from its earlier keys, or joins it with another, or charges another account.
 */
static struct span falsify_claim(struct span bytes)
{
    struct wire_author_claim claim;

    if (wire_decode_as(WIRE_author_claim, bytes, &claim) != WIRE_OK || past_feeds.claims.n == 0)
        return bytes;
    const struct key origins[] = {claim.key, thief,
                                  past_feeds.claims.at[draw(0, past_feeds.claims.n - 1)].is.origin};
    if (claim.accounts.size == sizeof(uint64_t) && one_in(4))
        claim.accounts = cell_of(cell_number(claim.accounts) + 1);
    else
        claim.origin = DRAW_FROM(origins);
    return encoded(WIRE_author_claim, &claim);
}

static struct span falsify_relay(const struct site *site, struct span frame)
{
    struct wire_claimed_relay relay;
    struct wire_report_payer payer;
    struct span bytes;

    if (wire_decode_as(WIRE_claimed_relay, frame, &relay) != WIRE_OK)
        return frame;
    if (tells(site, MISSING_CLAIMS) && one_in(2))
        return relay.relay;
    if (!tells(site, FALSE_CLAIMS))
        return frame;
    MUST(blobs_next(&relay.payers, &(size_t){0}, &bytes) &&
         wire_decode_as(WIRE_report_payer, bytes, &payer) == WIRE_OK);
    payer.claim = falsify_claim(payer.claim);
    bytes = encoded(WIRE_report_payer, &payer);
    relay.payers = (struct blobs){.n = 1, .items = &bytes};
    return encoded(WIRE_claimed_relay, &relay);
}

struct span false_reports_local(struct span frame)
{
    const struct site *site = site_of(this_host());
    struct wire_message message;

    if (!run.has_liars || wire_decode(frame, &message) != WIRE_OK)
        return frame;
    if (frame.size < SMALL_BYTES &&
        (message.id == WIRE_claimed_relay ||
         (message.id == WIRE_observe_relay && message.observe_relay.report.size > 0)))
        seen[n_seen++ % SEEN_MAX] = model_copy(frame);
    if (message.id == WIRE_joint_news && tells(site, KEYLESS_WRITES)) /* so it refuses none */
        return encoded(WIRE_joint_news, &(struct wire_joint_news){.joint.size = 0});
    if (message.id != WIRE_claim_answer || !tells(site, FALSE_CLAIMS) || run.phase != PHASE_TROUBLE)
        return falsify_relay(site, frame);
    message.claim_answer.claim = falsify_claim(message.claim_answer.claim);
    return encoded(WIRE_claim_answer, &message.claim_answer);
}

/* ---- reports that no client has sent to this node ---- */

static struct span forge(struct wire_reported forged, struct key signer, uint64_t stamp_ms)
{
    const struct span item = encoded(WIRE_reported, &forged);
    struct wire_signed_report report = {.space = span_of_text(run.observing.space),
                                        .actor = signer,
                                        .writer = FORGED_WRITER,
                                        .stamp = stamp_ms << 16,
                                        .items = {.n = 1, .items = &item}};
    const struct hash digest = report_id(encoded(WIRE_signed_report, &report));
    uint8_t statement[REPORT_STATEMENT_BYTES];

    report_statement(&run.genesis->chain, &digest, statement);
    report.signature = fake_sign(&signer, span_of(statement, sizeof(statement)));
    return encoded(WIRE_observe_relay,
                   &(struct wire_observe_relay){.report = encoded(WIRE_signed_report, &report)});
}

static struct span forge_removal(void)
{
    const struct phrase id = draw_shared_id();

    return forge((struct wire_reported){.op = REPORT_REMOVE, .id = span_of_text(id.text)}, thief,
                 true_wall_ms() + draw(0, 9000));
}

/* If a key's right has ended, the liar may use that key, with a stamp from before the end. */
static struct span forge_write(void)
{
    static const char *const kinds[] = {"Last", "set:s", "once:o", "counter:total"};
    const struct phrase id = draw_shared_id();
    const struct wire_reported item = {.kind = span_of_text(DRAW_FROM(kinds)),
                                       .id = span_of_text(id.text),
                                       .value = span_of("\x66", 1)};

    EACH (expiring, past_feeds.expiring)
        if (expiring->end_ms + 2000 < true_wall_ms() && one_in(2))
            return forge(item, expiring->key, expiring->end_ms - draw(1, 3000));
    return forge(item, thief, true_wall_ms() - 3000 + draw(0, 9000));
}

static void *inject_reports(void *argument)
{
    const struct site *site = argument;

    chance_use("false reports of %s", site->host->name);
    for (; run.phase == PHASE_TROUBLE; job_sleep(draw(0, 6000) * MS)) {
        if (tells(site, LONE_REMOVALS))
            (void)site_send_anti_entropy(site, forge_removal(), WIRE_observe_answer);
        if (tells(site, FORGED_WRITES))
            (void)site_send_anti_entropy(site, forge_write(), WIRE_observe_answer);
        for (uint32_t n = 0; n < 4 && tells(site, REPLAYED_REPORTS) && n_seen > 0; n++)
            (void)site_send_anti_entropy(site,
                                         falsify_relay(site, seen[draw(0, n_seen - 1) % SEEN_MAX]),
                                         WIRE_observe_answer);
    }
    return nullptr;
}

void false_reports_draw(const struct line *period)
{
    for (enum lie lie = 0; lie < (run.observing.has_hand_overs ? LIES : FORGED_WRITES); lie++) {
        struct line line =
            line_of(LINE_LIE_ABOUT_OBSERVATIONS, names[lie], period->host, period->at_ms);
        line.for_ms = period->for_ms;
        if (run.only != nullptr ? run_allows(names[lie]) : one_in(2))
            script_add(run.script, line);
    }
}

void false_reports_begin(struct site *site, const struct line *line, uint64_t until_us)
{
    static bool has_job[SITES_MAX];
    enum lie lie = 0;

    while (lie < LIES && strcmp(names[lie], line->name) != 0)
        lie++;
    run_require(lie < LIES, line, "the name of a lie");
    run_require(run.has_observations, line, "observations");
    run_require(lie < FORGED_WRITES || run.observing.has_hand_overs, line, "joint observations");
    site->lies.about_reports_until_us[lie] = until_us;
    if (!has_job[site - run.sites])
        (void)job_start(this_job->process, inject_reports, site);
    has_job[site - run.sites] = true;
}

/* ---- to peers ---- */

static struct span flipped(struct span bytes)
{
    const struct span copy = model_copy(bytes);

    if (copy.size > 0)
        ((uint8_t *)copy.data)[draw(0, (uint32_t)copy.size - 1)] ^= 1;
    return copy;
}

/* The liar computes and signs its proposals with false roots, so a quorum that did not check them
 * would put them into the ledger. */
WRAP(struct hash, manifest_state, const struct wire_feed_manifest *manifest)
{
    struct hash state = real_manifest_state(manifest);

    if (this_job->process->is_anti_entropy && tells(site_of(this_host()), FALSE_ANCHORS))
        state.b[0] ^= 1;
    return state;
}

bool false_reports_send(struct net_connection *connection, struct span frame)
{
    const struct site *site = site_of(this_host());
    struct wire_message message;

    if (!site->has_lied || wire_decode(frame, &message) != WIRE_OK)
        return false;
    if (tells(site, WITHHELD_FEEDS) && (message.id == WIRE_chunk || message.id == WIRE_anchor_vote))
        return connection->ends[NET_LISTENER]->host->index % 4 != true_us / (5 * SECOND) % 4;
    if (tells(site, FALSE_ENTRIES) && message.id == WIRE_entries)
        message.entries.rows = flipped(message.entries.rows);
    else if (tells(site, FALSE_ENTRIES) && message.id == WIRE_manifest_offer && one_in(2))
        message.manifest_offer.manifest = flipped(message.manifest_offer.manifest);
    else
        return false;
    /* All members of the union begin at one address. */
    net_send(connection, NET_LISTENER, encoded(message.id, &message.entries));
    return true;
}
