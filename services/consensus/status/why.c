/* `consensus why`: what consensus is waiting for, for whom, and since when. Answered from memory,
 * without a quorum and without the database, because that is when it is needed. */
#include "services/consensus/status/status.h"

#include <inttypes.h>

#include "common/platform/os/clock.h"
#include "services/consensus/query/query.h"

struct cause {
    const char *waiting_for; /* a word of the contract, see below */
    char summary[400];
    uint64_t since_ms; /* monotonic; 0: not known */
    char next[COMMAND_BYTES];
};

static uint64_t all_of(const struct status *status)
{
    uint32_t n = status->roster->members->n;

    return n == 64 ? UINT64_MAX : bit_u64(n) - 1;
}

static void age(uint64_t since_ms, uint64_t now_ms, char ret_text[32])
{
    uint64_t ms = since_ms != 0 && now_ms > since_ms ? now_ms - since_ms : 0;

    if (ms < 10000)
        (void)snprintf(ret_text, 32, "%" PRIu64 ".%" PRIu64 " s", ms / 1000, ms % 1000 / 100);
    else if (ms < 120000)
        (void)snprintf(ret_text, 32, "%" PRIu64 " s", ms / 1000);
    else
        (void)snprintf(ret_text, 32, "%" PRIu64 " min", ms / 60000);
}

static uint64_t silent_set(const struct status *status, uint64_t now_ms, uint64_t *ret_since_ms)
{
    uint64_t set = 0, since_ms = now_ms;

    for (uint32_t i = 0; i < status->roster->members->n; i++) {
        uint64_t seen_ms = peers_seen_ms(status->peers, i);
        if (i == status->roster->self || peers_is_heard(status->peers, i, now_ms))
            continue;
        set |= bit_u64(i);
        since_ms = seen_ms < since_ms ? seen_ms : since_ms;
    }
    *ret_since_ms = since_ms;
    return set;
}

/* As the verdict says: who talks and does not sign decides nothing either. */
static void wait_for_quorum(const struct status *status, uint64_t idle, struct cause *cause)
{
    uint32_t n = status->roster->members->n;
    char names[200];

    roster_names_of(status->roster, idle, names, sizeof(names));
    cause->waiting_for = "quorum";
    (void)snprintf(cause->summary, sizeof(cause->summary),
                   "no quorum: %u of %u validators work, %u are needed; not working: %s",
                   n - count_bits(idle), n, quorum_size(n), names);
}

/* Its own node knows why a validator is late. */
static void ask_one_of(const struct status *status, uint64_t missing, struct cause *cause)
{
    if (missing == 0 || (missing & bit_u64(status->roster->self)) != 0)
        return;
    const char *name = roster_name_of(status->roster, (uint32_t)__builtin_ctzll(missing));
    memcpy(cause->next, remedy_ask(status->host, "consensus status", name).text,
           sizeof(cause->next));
}

static void wait_for_votes(const struct status *status, const struct core_waiting *waiting,
                           uint64_t now_ms, struct cause *cause)
{
    uint64_t have = waiting->is_certified ? waiting->commit_voted : waiting->voted;
    const char *what = waiting->is_certified ? "commit votes" : "votes";
    char missing[200], since[32];

    roster_names_of(status->roster, all_of(status) & ~have, missing, sizeof(missing));
    ask_one_of(status, all_of(status) & ~have, cause);
    age(waiting->voted_ms, now_ms, since);
    cause->waiting_for = waiting->is_certified ? "commit_votes" : "votes";
    cause->since_ms = waiting->voted_ms;
    (void)snprintf(cause->summary, sizeof(cause->summary),
                   "block %" PRIu64
                   " of %s is waiting for %s: %u of %u have come, none from %s, for %s",
                   waiting->height, roster_name_of(status->roster, waiting->author), what,
                   count_bits(have), quorum_size(status->roster->members->n), missing, since);
}

static void wait_for_block(const struct status *status, const struct core_waiting *waiting,
                           uint64_t now_ms, struct cause *cause)
{
    const char *author = roster_name_of(status->roster, waiting->author);

    if (waiting->is_refused) {
        cause->waiting_for = "term";
        (void)snprintf(cause->summary, sizeof(cause->summary),
                       "block %" PRIu64
                       " of %s was refused by this node, which is waiting for the term to end",
                       waiting->height, author);
    } else if (waiting->is_body_missing) {
        cause->waiting_for = "bundles";
        (void)snprintf(cause->summary, sizeof(cause->summary),
                       "block %" PRIu64
                       " of %s: some of its bundles are missing and have been requested",
                       waiting->height, author);
    } else {
        wait_for_votes(status, waiting, now_ms, cause);
    }
}

static void wait_for_term(const struct status *status, const struct core_waiting *waiting,
                          uint64_t now_ms, struct cause *cause)
{
    char missing[200], since[32];

    roster_names_of(status->roster, all_of(status) & ~waiting->timed_out, missing, sizeof(missing));
    age(waiting->entered_ms, now_ms, since);
    cause->waiting_for = "term";
    cause->since_ms = waiting->entered_ms;
    (void)snprintf(
        cause->summary, sizeof(cause->summary),
        "term %" PRIu64 " of leader %s is ending: %u of %u validators have timed out, "
        "not yet %s; the term began %s ago",
        status->driver->view.term.term, roster_name_of(status->roster, status->driver->view.leader),
        count_bits(waiting->timed_out), quorum_size(status->roster->members->n), missing, since);
}

static void wait_for_leader(const struct status *status, uint64_t now_ms, struct cause *cause)
{
    uint32_t n = mempool_size(status->mempool).bundles;
    char since[32];

    age(status->driver->pending.oldest_ms, now_ms, since);
    cause->waiting_for = "leader";
    cause->since_ms = status->driver->pending.oldest_ms;
    (void)snprintf(cause->summary, sizeof(cause->summary),
                   "%u bundle%s wait%s for leader %s to propose a block, the oldest for %s", n,
                   n == 1 ? "" : "s", n == 1 ? "s" : "",
                   roster_name_of(status->roster, status->driver->view.leader), since);
}

static void say(struct cause *cause, const char *waiting_for, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

static void say(struct cause *cause, const char *waiting_for, const char *format, ...)
{
    va_list args;

    cause->waiting_for = waiting_for;
    va_start(args, format);
    (void)vsnprintf(cause->summary, sizeof(cause->summary), format, args);
    va_end(args);
}

/* Back to here, or to what no block waits for. */
static bool leads_astray(const char *command)
{
    static const char *const parts[] = {" why", " validators", " byzantine-evidence", " conflicts"};

    for (size_t i = 0; i < N_ELEMENTS(parts); i++)
        if (strstr(command, parts[i]) != nullptr)
            return true;
    return false;
}

/* What to type: of the verdict's heaviest reason that leads on. */
static void advise(const struct verdict *verdict, struct cause *cause)
{
    for (uint32_t i = 0; i < verdict->n && cause->next[0] == 0; i++)
        if (!leads_astray(verdict->reasons[i].command))
            memcpy(cause->next, verdict->reasons[i].command, sizeof(cause->next));
}

/* The first cause that applies, from what stops everything to what stops little. */
static void explain_wait(const struct status *status, const struct core_waiting *waiting,
                         uint64_t now_ms, struct cause *cause)
{
    uint64_t silent_ms = 0, height = status->driver->view.committed.height;
    uint64_t silent = silent_set(status, now_ms, &silent_ms);
    uint32_t n = status->roster->members->n;
    struct verdict verdict;

    status_judge(status, &verdict);
    advise(&verdict, cause);
    if (status->driver->phase == NODE_LOADING) {
        say(cause, "start", "starting: stored blocks are being replayed, at height %llu of %llu",
            (unsigned long long)replica_height(status->replica),
            (unsigned long long)status->stored_height);
    } else if (verdict.n_working < verdict.quorum) {
        cause->since_ms = silent != 0 ? silent_ms : 0;
        wait_for_quorum(status, all_of(status) & ~verdict.working, cause);
    } else if (!status->driver->view.is_admitted && !status->driver->view.is_observing) {
        char names[200];
        roster_names_of(status->roster, status->driver->view.admission_answers, names,
                        sizeof(names));
        say(cause, "admission",
            "started a moment ago: %u other validators have to say that they hold no newer "
            "signature of this node than its own safety record; answered: %s",
            quorum_size(n) - 1, names);
    } else if (status->driver->view.is_observing) {
        say(cause, "record",
            "this node observes: it follows and serves, and signs nothing, because %s",
            status_why_observing(status));
    } else if (!store_is_up(status->store)) {
        say(cause, "database", "the database cannot be written, so this node signs nothing: %s",
            store_detail(status->store));
    } else if (status_duty(status) == DUTY_NO_SIGNER) {
        say(cause, "signer", "this node waits for its disk or its signer, so it signs nothing");
    } else if (!commit_log_allows_vote(status->log, height + 1)) {
        say(cause, "database",
            "block %" PRIu64 " is committed, and the database has recorded only up to %" PRIu64
            ": this node votes again when it has more",
            height, status->log->recorded_height);
    } else if (status->lacking_ms != 0) {
        cause->since_ms = status->lacking_ms;
        say(cause, "block", "the newest certified block is missing, and no node has brought it");
    } else if (waiting->timed_out != 0) {
        wait_for_term(status, waiting, now_ms, cause);
    } else if (waiting->has_block) {
        wait_for_block(status, waiting, now_ms, cause);
    } else if (status->driver->pending.any) {
        wait_for_leader(status, now_ms, cause);
    } else if (status->driver->view.executed_height < height) {
        say(cause, "execution", "block %" PRIu64 " is committed; executed up to %" PRIu64, height,
            status->driver->view.executed_height);
    } else {
        say(cause, "nothing",
            "nothing is waiting: block %" PRIu64 " is final and no bundle is pending", height);
    }
}

static json_t *names_json(const struct status *status, uint64_t set)
{
    json_t *names = json_array();

    for (uint32_t i = 0; i < status->roster->members->n; i++)
        if (set & bit_u64(i))
            json_array_append_new(names, json_string(roster_name_of(status->roster, i)));
    return names;
}

static json_t *block_json(const struct status *status, const struct core_waiting *waiting)
{
    struct hash_text id = hash_to_text(&waiting->block);

    if (!waiting->has_block)
        return json_null();
    return json_pack("{s:s,s:I,s:I,s:I,s:s,s:b,s:b,s:o,s:o,s:o,s:o}", "id", id.text, "height",
                     (json_int_t)waiting->height, "term", (json_int_t)waiting->rank.term, "seq",
                     (json_int_t)waiting->rank.seq, "author",
                     roster_name_of(status->roster, waiting->author), "certified",
                     waiting->is_certified, "body_missing", waiting->is_body_missing, "voted",
                     names_json(status, waiting->voted), "not_voted",
                     names_json(status, all_of(status) & ~waiting->voted), "commit_voted",
                     names_json(status, waiting->commit_voted), "not_commit_voted",
                     names_json(status, all_of(status) & ~waiting->commit_voted));
}

/* Of a flood, operators want to know whose it is. */
static json_t *busiest_json(const struct status *status)
{
    struct mempool_share most = mempool_busiest(status->mempool);
    char actor[65];

    if (most.bundles == 0)
        return json_null();
    hex_encode(most.key.b, sizeof(most.key.b), actor);
    return json_pack("{s:s,s:i,s:I}", "actor", actor, "bundles", (int)most.bundles, "bytes",
                     (json_int_t)most.bytes);
}

/* waiting_for: start, quorum, admission, record, database, signer, block, term, bundles, votes,
 * commit_votes, leader, execution or nothing. */
enum apm_err query_why(const struct status *status, struct query_args *, struct buf *ret_body)
{
    uint64_t now_ms = clock_mono_ms(), silent_ms = 0;
    struct core_waiting waiting = {.has_block = false};
    struct cause cause = {.waiting_for = ""};

    if (status->driver->phase != NODE_LOADING)
        core_snapshot_waiting(status->driver->core, &waiting);
    explain_wait(status, &waiting, now_ms, &cause);
    uint64_t since_ms = cause.since_ms != 0 ? clock_wall_ms() - (now_ms - cause.since_ms) : 0;
    char replaced[REPLACED_BYTES];
    uint64_t replaced_ms = status->replaced.at_ms == 0 ? 0 : now_ms - status->replaced.at_ms;
    json_t *body = json_pack(
        "{s:s?,s:I,s:s,s:s,s:s,s:s,s:I,s:I,s:I,s:s?,s:i,s:o,s:i,s:o,s:o,s:o}", "last_replaced",
        status_last_replaced(status, replaced, sizeof(replaced)), "last_replaced_ago_ms",
        (json_int_t)replaced_ms, "node_id", roster_name_of(status->roster, status->roster->self),
        "next", cause.next, "waiting_for", cause.waiting_for, "summary", cause.summary, "since_ms",
        (json_int_t)since_ms, "height", (json_int_t)status->driver->view.committed.height, "term",
        (json_int_t)status->driver->view.term.term, "leader_id",
        status->driver->phase != NODE_LOADING
            ? roster_name_of(status->roster, status->driver->view.leader)
            : nullptr,
        "pending", (int)mempool_size(status->mempool).bundles, "busiest", busiest_json(status),
        "quorum_threshold", (int)quorum_size(status->roster->members->n), "silent",
        names_json(status, silent_set(status, now_ms, &silent_ms)), "timed_out",
        names_json(status, waiting.timed_out), "block", block_json(status, &waiting));
    return admin_body(body, ret_body);
}
