#include <inttypes.h>

#include "common/pure/evidence/evidence.h"
#include "common/pure/evidence/report.h"

#include "tests/sim/checkers/signed.h"
#include "tests/whole/checkers/history.h"
#include "tests/whole/checkers/nodes.h"
#include "tests/whole/database/server.h"
#include "tests/whole/run/run.h"
#include "tests/whole/system/wrap.h"

/* The signer's process calls this for each statement that it signs. */
WRAP(size_t, intent_statement, const struct hash *chain, const struct intent *intent, uint8_t *out)
{
    static struct map signatures[HOSTS_MAX];
    static struct term timed_out[HOSTS_MAX];
    const uint32_t host = this_host()->index;

    if (signatures[host].generation == 0 || signatures[host].n == MAP_SLOTS / 2)
        map_clear(&signatures[host]);
    if (this_job->process->parent != nullptr &&
        signed_note(&signatures[host], host, &timed_out[host], intent) != SIGNED_LAWFULLY)
        violation("one signature",
                  "a statement of kind %d in term %" PRIu64 " contradicts an earlier one",
                  (int)intent->kind, signed_term(intent).term);
    return real_intent_statement(chain, intent, out);
}

/* A validator's index is its site's, or one less after a site before it has left. */
static bool may_have_lied(uint64_t validator)
{
    bool has_moved = false;

    if (validator >= run.n_sites)
        return false;
    for (uint32_t i = 0; i <= validator; i++)
        has_moved |= run.sites[i].is_removed;
    return run.sites[validator].has_lied ||
           (has_moved && validator + 1 < run.n_sites && run.sites[validator + 1].has_lied);
}

void check_report(const struct wire_report *report)
{
    struct wire_report_item item;
    struct wire_evidence evidence;
    struct span bytes;

    for (size_t cursor = 0; blobs_next(&report->items, &cursor, &bytes);) {
        MUST(wire_decode_as(WIRE_report_item, bytes, &item) == WIRE_OK);
        if (item.kind != REPORT_EVIDENCE)
            continue;
        MUST(wire_decode_as(WIRE_evidence, item.body, &evidence) == WIRE_OK);
        trace_count("evidence", evidence_kind_text(evidence.kind));
        if (evidence_is_attributable(evidence.kind) && !may_have_lied(evidence.validator))
            violation("no false accusation", "validator %" PRIu64 " is honest", evidence.validator);
    }
}

static bool has_text(const struct log_field *fields, const char *key, const char *text)
{
    for (; fields->kind != LOG_END; fields++)
        if (fields->kind == LOG_TEXT && strcmp(fields->key, key) == 0)
            return span_eq(fields->bytes, log_text(text));
    return false;
}

/* Faults can make an honest peer look silent, but not make its blocks the wrong ones. */
void check_strike(const struct log_field *fields)
{
    if (!has_text(fields, "what", "blocks of a range"))
        return;
    for (const struct site *site = run.sites; site < run.sites + run.n_sites; site++)
        if (!site->has_lied && has_text(fields, "peer", site->host->name))
            violation("no false accusation", "%s is struck for its blocks, but it is honest",
                      site->host->name);
}

/* ---- databases: each check returns what is wrong, or nullptr ---- */

static const char *check_blocks(const struct site *site, const struct tables *tables)
{
    const struct tuples *rows = &tables->of[T_COMMITTED];
    uint64_t next = tables_last(tables, T_FLOOR) + 1;

    for (uint32_t i = 0; i < rows->n; i++) {
        const struct span *row = rows->list[i]->at;
        const uint64_t height = cell_number(row[C_HEIGHT]);
        if (height > history.height ||
            !span_eq(row[C_BLOCK], hash_span(&history.blocks[height].id)))
            return "a block that was never executed";
        if (height >= next &&
            (height != next++ || tables_find(tables, T_BLOCK, &row[C_BLOCK]) == nullptr))
            return "a gap above its floor";
    }
    return nullptr;
}

static const char *check_base(const struct site *site, const struct tables *tables)
{
    const struct tuple *base = tables_find(tables, T_BASE, nullptr);
    const uint64_t floor = tables_last(tables, T_FLOOR);

    if (floor > 0 &&
        (base == nullptr || !sql_is_on_chain(tables, base) || tables_last(tables, T_BASE) < floor ||
         tables_find(tables, T_PIECE, TUPLE(base->at[S_STATE], cell_of(0))->at) == nullptr))
        return "no state to start from above its floor";
    return nullptr;
}

void check_databases(void)
{
    static const char *(*const checks[])(const struct site *,
                                         const struct tables *) = {check_blocks, check_base};

    for (const struct site *site = run.sites; site < run.sites + run.n_sites; site++) {
        const struct tables *tables = server_committed(server_of(site->host));
        const bool is_lost = site->is_removed && history.cut_revision > 0;
        for (size_t i = 0; i < N_ELEMENTS(checks) && tables != nullptr && !is_lost; i++) {
            const char *flaw = checks[i](site, tables);
            if (flaw != nullptr)
                violation("nothing lost", "the database of %s has %s", site->host->name, flaw);
        }
    }
}

void check_pruned(uint32_t space, uint64_t seq)
{
    uint64_t highest_floor = 0;

    for (uint32_t i = 0; i < run.n_sites; i++)
        highest_floor = most(highest_floor, server_of(run.sites[i].host)->highest_floor);
    if (seq >= history_count_records(space, highest_floor))
        violation("true answers", "record %" PRIu64 " is called pruned, but no node has pruned it",
                  seq);
}
