#include "tests/e2e/crooked_proposal.h"
#include "tests/e2e/honest.h"
#include "tests/sim/faults/falsify.h"
#include "tests/support/fake_sig.h"
#include "tests/whole/checkers/history.h"
#include "tests/whole/faults/false_reports.h"
#include "tests/whole/faults/liars.h"
#include "tests/whole/run/run.h"
#include "tests/whole/system/disk.h"

struct letter {
    const struct site *from;
    struct net_connection *connection;
    struct span frame;
    struct wire_message message;
};

static uint8_t scratch[FRAME_BYTES_MAX];

static bool send_scratch(const struct letter *letter, size_t size)
{
    if (size > 0)
        net_send(letter->connection, NET_LISTENER, span_of(scratch, size));
    return size > 0;
}

static bool send_message(const struct letter *letter)
{
    /* All members of the union begin at one address. */
    return send_scratch(
        letter, wire_encode(letter->message.id, &letter->message.vote, scratch, sizeof(scratch)));
}

/* Each lie returns true if the true frame is not to be sent. */

static bool withhold(struct letter *letter)
{
    return letter->message.id != WIRE_heartbeat &&
           letter->connection->ends[NET_LISTENER]->host->index % 2 == 0;
}

static bool serve_nothing(struct letter *letter)
{
    const enum wire_id id = letter->message.id;

    return id == WIRE_bundles || id == WIRE_range || id == WIRE_piece;
}

static bool replay(struct letter *letter)
{
    static struct buf kept;

    if (kept.size > 0 && one_in(4))
        net_send(letter->connection, NET_LISTENER, buf_span(&kept));
    if (one_in(30)) {
        buf_release(&kept);
        buf_init(&kept, FRAME_BYTES_MAX);
        buf_append_span(&kept, letter->frame);
    }
    return false;
}

static bool garble(struct letter *letter)
{
    const enum wire_id id = letter->message.id;

    if (!one_in(id == WIRE_range || id == WIRE_piece || id == WIRE_state_offer ? 1 : 5))
        return false;
    const uint32_t at = draw(0, (uint32_t)letter->frame.size - 1);
    memcpy(scratch, letter->frame.data, letter->frame.size);
    scratch[at] ^= (uint8_t)(1u << draw(0, 7));
    return send_scratch(letter, letter->frame.size);
}

static struct hash any_block(void *unused)
{
    return history.blocks[history.height - draw(0, (uint32_t)least(history.height, 8))].id;
}

static struct sig sign_scratch(const struct letter *letter, size_t size)
{
    return fake_sign(&letter->from->card.key, span_of(scratch, size));
}

/* If the true statement is sent too, that is an equivocation. */
static bool falsify(struct letter *letter)
{
    const struct falsifier falsifier = {choices(), any_block, nullptr};
    const struct hash *chain = &run.genesis->chain;
    struct wire_message *message = &letter->message;

    if (!one_in(4))
        return false;
    if (message->id == WIRE_vote) {
        falsify_vote(&falsifier, &message->vote);
        message->vote.signature =
            sign_scratch(letter, statement_vote(chain, &message->vote, scratch));
    } else if (message->id == WIRE_commit_vote) {
        falsify_commit_vote(&falsifier, &message->commit_vote);
        message->commit_vote.signature =
            sign_scratch(letter, statement_commit_vote(chain, &message->commit_vote, scratch));
    } else if (message->id == WIRE_checkpoint) {
        falsify_checkpoint(&falsifier, &message->checkpoint);
        message->checkpoint.signature =
            sign_scratch(letter, statement_checkpoint(chain, &message->checkpoint, scratch));
    } else if (message->id == WIRE_heartbeat) {
        falsify_heartbeat(choices(), &message->heartbeat);
    }
    return send_message(letter) && one_in(2);
}

static bool claim_pruned(struct letter *letter)
{
    if (letter->message.id != WIRE_range)
        return false;
    const struct wire_pruned pruned = {.request = letter->message.range.request,
                                       .floor = liar_moves(choices(), history.height)};

    letter->message = (struct wire_message){.id = WIRE_pruned, .pruned = pruned};
    return send_message(letter);
}

static bool forge_proposal(struct letter *letter)
{
    static size_t (*const ways[])(const char *, const struct wire_proposal *,
                                  uint8_t *) = {crooked_empty, crooked_time, crooked_certificate};
    const struct wire_proposal *own = &letter->message.proposal;

    if (letter->message.id != WIRE_proposal || one_in(2))
        return false;
    const struct phrase folder = phrase("/%s", letter->from->host->name);
    const size_t size = one_in(2) ? crooked_proposal(folder.text, draw(0, 1000), own, scratch)
                                  : DRAW_FROM(ways)(folder.text, own, scratch);
    return send_scratch(letter, size) && one_in(2);
}

static const struct {
    const char *name;
    bool (*tell)(struct letter *letter);
} lies[] = {
    {"withhold", withhold},
    {"serve nothing", serve_nothing},
    {"replay", replay},
    {"garble", garble},
    {"falsify", falsify},
    {"claim to have pruned", claim_pruned},
    {"forge proposals", forge_proposal},
};

void liar_send(struct net_connection *connection, struct span frame)
{
    struct letter letter = {.from = site_of(this_host()), .connection = connection, .frame = frame};

    if (this_job->process->is_anti_entropy && false_reports_send(connection, frame))
        return;
    for (size_t i = 0; i < N_ELEMENTS(lies); i++)
        if (true_us < letter.from->lies.to_peers_until_us[i] &&
            wire_decode(frame, &letter.message) == WIRE_OK && lies[i].tell(&letter))
            return;
    net_send(connection, NET_LISTENER, frame);
}

/* ---- when they lie ---- */

static_assert(N_ELEMENTS(lies) <= LIES_MAX);

static const char *const to_clients[] = {"invent",   "hide",    "reorder", "details", "past",
                                         "silent",   "refuse",  "old",     "body",    "digest",
                                         "withhold", "abridge", "all",     "all",     "all"};

static void draw_lies(const char *host, uint64_t at_ms, uint64_t for_ms)
{
    const char *word = DRAW_FROM(to_clients);

    for (size_t i = 0; i < N_ELEMENTS(to_clients) && run.only != nullptr; i++)
        if (run_allows(to_clients[i]))
            word = to_clients[i];
    struct line line = line_of(LINE_LIE_TO_CLIENTS, word, host, at_ms);
    script_add(run.script, line);
    for (size_t i = 0; i < N_ELEMENTS(lies); i++) {
        line = line_of(LINE_LIE_TO_PEERS, lies[i].name, host, at_ms);
        line.for_ms = for_ms;
        if (one_in(4))
            script_add(run.script, line);
    }
    if (run.has_observations)
        false_reports_draw(&line);
}

void liars_draw(uint32_t period_max_ms)
{
    const uint64_t until_ms = run.script->until_ms;

    for (const struct site *site = run.sites; site < run.sites + run.n_sites; site++) {
        chance_use("lies of %s", site->host->name);
        for (uint64_t at_ms = 0, for_ms; site->is_faulty && at_ms < until_ms; at_ms += for_ms) {
            for_ms = draw(1, period_max_ms);
            draw_lies(site->host->name, at_ms, at_ms + for_ms < until_ms ? for_ms : 0);
        }
    }
}

static void begin_lie_to_clients(struct site *site, const struct line *line)
{
    bool is_known = false;

    for (size_t i = 0; i < N_ELEMENTS(to_clients); i++)
        is_known |= strcmp(to_clients[i], line->name) == 0;
    run_require(is_known, line, "the name of a lie");
    site->host->variable = "FALSE_READS";
    site->host->value = "/lies";
    disk_put(site->host->disk, phrase("/lies/%s", site->host->name).text, line->name);
}

static void begin_lie_to_peers(struct site *site, const struct line *line, uint64_t until_us)
{
    size_t i = 0;

    while (i < N_ELEMENTS(lies) && strcmp(lies[i].name, line->name) != 0)
        i++;
    run_require(i < N_ELEMENTS(lies), line, "the name of a lie");
    site->lies.to_peers_until_us[i] = until_us;
}

void liars_begin(const struct line *line)
{
    struct site *site = site_of(host_named(line->host));
    const uint64_t until_us = line->for_ms > 0 ? true_us + line->for_ms * MS : NEVER;

    run_require(run.has_liars && site != nullptr && site->is_faulty, line,
                "liars, and a faulty validator");
    site->has_lied = true;
    trace("FAULT %s: %s, on %s", line_kind_name(line->kind), line->name, line->host);
    trace_count(line_kind_name(line->kind), line->name);
    if (line->kind == LINE_LIE_TO_CLIENTS)
        begin_lie_to_clients(site, line);
    else if (line->kind == LINE_LIE_TO_PEERS)
        begin_lie_to_peers(site, line, until_us);
    else
        false_reports_begin(site, line, until_us);
}

void liars_heal(void)
{
    const bool become_honest = one_in(2);

    for (uint32_t i = 0; i < run.n_sites; i++) {
        run.sites[i].lies = (struct lies){};
        if (become_honest)
            run.sites[i].host->variable = HONEST_VARIABLE;
    }
}
