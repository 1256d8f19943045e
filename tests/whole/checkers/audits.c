/* Each node has an auditor, which is a job of the operator. */
#include "tests/whole/checkers/audits.h"

#include <inttypes.h>

#include "common/platform/proof/entry_json.h"
#include "common/pure/observe/entry.h"
#include "tests/support/fake_sig.h"
#include "tests/whole/checkers/history.h"
#include "tests/whole/database/server.h"
#include "tests/whole/system/disk.h"

#define ROUND_US (500 * MS)
/* For so long a node may show what it has not merged yet. */
#define MERGING_US (1500 * MS)

static struct auditor {
    const struct site *site;
    uint64_t inputs;   /* at the last round */
    uint64_t verified; /* the inputs with which its live state was right */
    uint64_t differs_since_us;
    uint64_t anchor_number; /* whose state was right */
    struct state_view view;
} auditors[SITES_MAX];

static bool is_trusted(const struct site *site)
{
    return !site->is_removed && !site->is_dead && !site->has_lied && !site->has_stepped_clock;
}

static uint64_t anchor_number_in(const struct tables *tables)
{
    const struct tuple *note = tables_find(tables, T_NOTE, TUPLE(TEXT_CELL("manifest"))->at);

    return note != nullptr ? cell_number(note->at[N_NUMBER]) : 0;
}

/* ---- anchored states ---- */

/* The entries that a proof can show. Under the rules 5, the author of a sum has to be its only one.
 */
static json_t *list_anchored(const struct tables *tables, bool is_sealed)
{
    json_t *entries = json_array();
    struct wire_state_entry entry;
    struct entry_key key;

    EACH_ROW (row, tables->of[T_ENTRY]) {
        const struct span *e = (*row)->at;
        if (cell_number(e[E_LAYER]) != ANCHORED_LAYER || e[E_KEY].data[0] != RANGE_VALUE)
            continue;
        MUST(wire_decode_as(WIRE_state_entry, e[E_BYTES], &entry) == WIRE_OK);
        entry_key_value(&key, &entry);
        if (!span_eq(entry_key_span(&key), e[E_KEY]) ||
            !span_eq(entry.space, span_of_text(run.observing.space)))
            continue;
        json_t *json = entry_json(&entry);
        if (is_sealed && entry.op == OBS_ADD && entry.actor.size > 0)
            (void)json_object_set(json, "sole adder", json_object_get(json, "author"));
        (void)json_array_append_new(entries, json);
    }
    return entries;
}

/* The first node with an anchor is compared with the model, and the others with that node. */
static void audit_anchor(struct auditor *auditor, const struct tables *tables)
{
    static uint64_t digests[ANCHORS_MAX];
    const uint64_t number = anchor_number_in(tables);
    const struct state_view view = {.anchor = past_anchor_of(number)};
    const char *difference = nullptr;
    uint64_t digest = 1;

    if (number == auditor->anchor_number || number == 0)
        return;
    EACH_ROW (row, tables->of[T_ENTRY]) {
        const struct span *e = (*row)->at;
        if (cell_number(e[E_LAYER]) == ANCHORED_LAYER)
            digest = fake_digest(fake_digest(digest, e[E_KEY]), e[E_BYTES]);
    }
    if (digests[view.anchor] == 0) {
        json_t *entries = list_anchored(tables, past_feeds.anchors[view.anchor].is_sealed);
        difference = compare_values(&view, "", entries);
        json_decref(entries);
    } else if (digests[view.anchor] != digest) {
        difference = "the entries are not those of another node";
    }
    if (difference != nullptr)
        violation("true anchors", "in anchor %" PRIu64 " on %s, %s", number,
                  auditor->site->host->name, difference);
    digests[view.anchor] = digest;
    auditor->anchor_number = number;
}

/* ---- live states ---- */

/* A digest of what the live state follows from. 0: a fault may be keeping the node from its work.
 */
static uint64_t digest_inputs(const struct site *site)
{
    struct server *server = server_of(site->host);
    const struct tables *tables = server_observations(server);
    const struct disk *disk = site->host->disk;

    if (tables == nullptr || site->anti_entropy == nullptr || site->process == nullptr ||
        site->process->is_over || !is_trusted(site) ||
        true_us <
            most(most(server->slow_until_us, server->down_until_us),
                 most(most(disk->slow_until_us, disk->full_until_us), site->host->frozen_until_us)))
        return 0;
    const uint64_t rules = history_model()->parameters.rules_version;
    if (history.blocks[least(tables_last(tables, T_COMMITTED), history.height)]
            .model->parameters.rules_version != rules)
        return 0;
    uint64_t digest =
        fake_mix(fake_mix(anchor_number_in(tables), rules), (uint64_t)site->anti_entropy->pid);
    EACH_ROW (feed, tables->of[T_FEED])
        digest = fake_digest(digest, (*feed)->at[FEED_ROOT]);
    return digest;
}

static uint64_t validators_in(const struct site *site, const json_t *status)
{
    const json_t *peers = json_object_get(status, "peers");
    uint64_t validators = UINT64_C(1) << (site - run.sites);

    for (size_t i = 0; i < json_array_size(peers); i++)
        validators |=
            UINT64_C(1) << (site_of(host_named(text_at(json_array_get(peers, i), "peer"))) -
                            run.sites);
    return validators;
}

static json_t *query(const struct site *site, const char *op)
{
    return site_ask_anti_entropy(
        site, "observations",
        phrase("{'op':'%s','namespace':'%s','prefix':'" SHARED_PREFIX "'}", op, run.observing.space)
            .text);
}

/* A database can commit records and crash before it answers. The node learns of them only when its
 * writer has connected again, which takes seconds after repeated failures. */
static bool has_writer(const struct site *site)
{
    return server_of(site->host)->lock_owners[1] != nullptr;
}

static void judge_live(struct auditor *auditor, const json_t *status, const json_t *list)
{
    const struct site *site = auditor->site;
    const struct tables *tables = server_of(site->host)->tables;

    auditor->view = (struct state_view){past_anchor_of(anchor_number_in(tables)), site, tables,
                                        validators_in(site, status), nullptr};
    const char *difference =
        compare_values(&auditor->view, SHARED_PREFIX, json_object_get(list, "values"));
    if (difference == nullptr)
        auditor->verified = auditor->inputs;
    else if (auditor->differs_since_us == 0 || !has_writer(site))
        auditor->differs_since_us = true_us;
    else if (true_us > auditor->differs_since_us + MERGING_US)
        violation("right values", "on %s after anchor %u, %s", site->host->name,
                  auditor->view.anchor, difference);
}

static void audit_live(struct auditor *auditor)
{
    const uint64_t before = auditor->inputs;

    auditor->inputs = digest_inputs(auditor->site);
    if (auditor->inputs == 0 || auditor->inputs != before || auditor->inputs == auditor->verified) {
        auditor->differs_since_us = 0;
        return;
    }
    json_t *status = site_ask_anti_entropy(auditor->site, "status", "{}");
    json_t *list = status != nullptr ? query(auditor->site, "list") : nullptr;
    if (list != nullptr && digest_inputs(auditor->site) == auditor->inputs)
        judge_live(auditor, status, list);
    json_decref(status);
    json_decref(list);
}

static void *audit(void *argument)
{
    struct auditor *auditor = argument;

    for (;;) {
        job_sleep(ROUND_US);
        const struct tables *tables = auditor->site->anti_entropy != nullptr
                                          ? server_observations(server_of(auditor->site->host))
                                          : nullptr;
        if (tables == nullptr)
            continue;
        audit_anchor(auditor, tables);
        audit_live(auditor);
    }
    return nullptr;
}

void audits_start(void)
{
    for (uint32_t i = 0; i < SITES_MAX; i++) {
        auditors[i].site = &run.sites[i];
        (void)job_start(this_job->process, audit, &auditors[i]);
    }
}

/* ---- the end of a run ---- */

static bool holds(const struct state_view *view, const struct past_chunk *chunk)
{
    if (chunk->anchor != OBS_UNANCHORED)
        return chunk->anchor <= view->anchor;
    EACH_ROW (feed, view->tables->of[T_FEED])
        for (const struct past_chunk *own = past_chunk_at((*feed)->at[FEED_ROOT]); own != nullptr;
             own = own->parent)
            if (own == chunk)
                return true;
    return false;
}

/* An honest node passes on whatever it has stored, unless it has lost its database. */
static bool must_spread(const struct past_chunk *chunk)
{
    bool is_held =
        is_trusted(chunk->author) && chunk->n_wipes == server_of(chunk->author->host)->n_wipes;

    for (uint32_t i = 0; i < run.n_sites && !is_held; i++)
        is_held = is_trusted(&run.sites[i]) && holds(&auditors[i].view, chunk);
    return is_held;
}

/* The model follows the claims that nodes have made. This notices those that they have not. */
static bool has_waiting_items(const struct tables *tables)
{
    EACH_ROW (row, tables->of[T_ENTRY])
        if ((*row)->at[E_KEY].data[0] == RANGE_WAITING &&
            cell_number((*row)->at[E_LAYER]) == ANCHORED_LAYER)
            return true;
    return false;
}

/* Returns what is still missing, or an empty text. */
static struct phrase find_laggard(bool needs_anchor)
{
    for (const struct auditor *auditor = auditors; auditor < auditors + run.n_sites; auditor++) {
        if (!is_trusted(auditor->site))
            continue;
        if (auditor->verified == 0 || auditor->verified != digest_inputs(auditor->site))
            return phrase("%s does not show its observations", auditor->site->host->name);
        if (auditor->view.anchor != past_feeds.n_anchors)
            return phrase("%s does not get the newest anchor", auditor->site->host->name);
    }
    for (const struct past_chunk *chunk = past_feeds.newest; chunk != nullptr;
         chunk = chunk->older) {
        if (chunk->anchor != OBS_UNANCHORED || !must_spread(chunk))
            continue;
        if (needs_anchor && !chunk->author->has_lied)
            return phrase("records of %s are not anchored", chunk->author->host->name);
        for (uint32_t i = 0; i < run.n_sites; i++)
            if (is_trusted(&run.sites[i]) && !holds(&auditors[i].view, chunk))
                return phrase("%s does not get records of %s", run.sites[i].host->name,
                              chunk->author->host->name);
    }
    for (uint32_t i = 0; i < run.n_sites && needs_anchor; i++) {
        if (!is_trusted(&run.sites[i]))
            continue;
        if (has_waiting_items(auditors[i].view.tables))
            return phrase("the author of an anchored item is never confirmed");
        if (shows_unconfirmed(&run.sites[i]))
            return phrase("%s keeps showing an unconfirmed report", run.sites[i].host->name);
    }
    if (past_feeds.anchors[past_feeds.n_anchors].is_joint != run.observing.is_joint)
        return phrase("no anchor follows the last hand-over");
    const char *unendorsed = find_unendorsed();
    return unendorsed != nullptr ? phrase("a report about %s is never endorsed", unendorsed)
                                 : (struct phrase){""};
}

static const struct site *draw_trusted(void)
{
    const struct site *site = site_draw();

    while (!is_trusted(site))
        site = site_draw();
    return site;
}

/* Anchors with a short interval have to come by themselves. */
static struct state_view await_all(bool needs_anchor, uint64_t until_us)
{
    for (struct phrase missing; (missing = find_laggard(needs_anchor)).text[0] != 0;) {
        if (true_us > until_us)
            violation("progress", "%s", missing.text);
        if (run.observing.anchor_interval_s > 60 && has_prefix(missing.text, "records of"))
            json_decref(query(draw_trusted(), "anchor"));
        job_sleep(ROUND_US);
    }
    return auditors[draw_trusted() - run.sites].view;
}

void audits_await_agreement(uint64_t until_us)
{
    (void)await_all(false, until_us);
}

const char *audits_compare(const struct site *site, const json_t *values)
{
    const char *difference = "no honest node has answered";

    for (uint32_t i = 0; i < run.n_sites && difference != nullptr; i++)
        if (is_trusted(&run.sites[i]) && (site == nullptr || site == &run.sites[i]))
            difference = compare_values(&auditors[i].view, SHARED_PREFIX, values);
    return difference;
}

void audits_finish(uint64_t until_us)
{
    const struct state_view view = await_all(run.rules >= 4, until_us);
    json_t *answer = query(view.site, "late");

    if (answer == nullptr)
        violation("progress", "%s does not list the late writes", view.site->host->name);
    if (json_object_get(answer, "next") == nullptr)
        check_late(view.anchor, json_object_get(answer, "late"));
    json_decref(answer);
}
