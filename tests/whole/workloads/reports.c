/* Tenants and nodes write and remove the same few observations, so that every rule meets rivals. */
#include "tests/whole/workloads/reports.h"

#include "common/platform/os/mem.h"

constexpr unsigned ITEMS_MAX = 6;
constexpr unsigned BULK_MAX = 200;
/* All writers rest in the second half of each period, so that the nodes' live states are audited.
 */
#define PERIOD_US (8 * SECOND)

static const char *const kinds[] = {"Last",          "set:s",         "once:o",
                                    "counter:total", "counter:total", "counter:sum"};

struct reporter {
    struct author author;
    int64_t wall_error_us;
};

struct draft {
    struct apm2_observation items[BULK_MAX];
    char ids[BULK_MAX][16], values[BULK_MAX][16];
};

static void await_writing_time(void)
{
    if (run.phase != PHASE_CALM && true_us % PERIOD_US > PERIOD_US / 2)
        job_sleep(PERIOD_US - true_us % PERIOD_US);
}

/* Under the rules 4, the model cannot follow removals and request ids. So only one id gets them. */
static bool allows_everything(const char *id)
{
    return run.rules >= 5 || strcmp(id, SHARED_PREFIX "0") == 0;
}

static void draw_item(struct draft *draft, uint32_t i, const char *id)
{
    struct apm2_observation *item = &draft->items[i];

    *item = (struct apm2_observation){
        .id = draft->ids[i], .kind = DRAW_FROM(kinds), .json = draft->values[i]};
    const enum obs_rule rule = obs_rule_of(span_of_text(item->kind));
    (void)snprintf(draft->ids[i], sizeof(draft->ids[i]), "%.15s", id);
    (void)snprintf(draft->values[i], sizeof(draft->values[i]), "%u",
                   draw(0, rule == OBS_COUNTER ? 99
                           : rule == OBS_ONCE  ? 1
                                               : 4));
    if (allows_everything(id) && one_in(7)) {
        item->op = APM2_OBSERVE_REMOVE;
        item->json = rule == OBS_SET && one_in(2) ? item->json : nullptr;
        item->kind = item->json == nullptr && one_in(4) ? nullptr : item->kind;
    } else if (rule == OBS_COUNTER && one_in(8) != (strcmp(item->kind, "counter:sum") == 0)) {
        item->op = run.rules >= 5 && one_in(3) ? APM2_OBSERVE_SUBTRACT : APM2_OBSERVE_ADD;
        item->amount = draw(0, 99);
        item->json = nullptr;
    } else if ((rule == OBS_LAST || rule == OBS_SET) && one_in(5)) {
        item->file = item->json;
        item->file_size = strlen(item->json);
        item->json = nullptr;
    }
}

/* The only node that a client reaches may be one with a wrong clock. */
static void check_refusal_by_time(const struct worker *worker)
{
    bool is_explained = worker_got(worker, "TOO_LATE") && run.observing.horizon_s < 60;

    for (uint32_t i = 0; i < run.n_sites; i++)
        is_explained |= run.sites[i].has_stepped_clock;
    if (is_among(worker->detail.error, "TOO_LATE CLOCK_AHEAD") && !is_explained)
        violation("true answers", "a report is refused: %s", worker->detail.text);
}

static void report_once(struct worker *worker, const struct reporter *reporter)
{
    static const char *const instances[] = {nullptr, nullptr, nullptr, "a"}, *const requests[] = {
                                                                                 nullptr, nullptr,
                                                                                 "r", "s"};
    const bool is_bulk = one_in(100);
    const struct phrase id = draw_shared_id();
    UNCLEARED struct draft draft;
    struct apm2_report report = {.items = draft.items,
                                 .n_items = is_bulk ? BULK_MAX : draw_scale(1, ITEMS_MAX)};

    report.instance = DRAW_FROM(instances);
    report.request_id = allows_everything(id.text) ? DRAW_FROM(requests) : nullptr;
    report.copies = one_in(5);
    for (uint32_t i = 0; i < report.n_items; i++)
        draw_item(&draft, i, is_bulk ? phrase("b/%u", i).text : id.text);
    this_job->wall_error_us = reporter->wall_error_us;
    (void)author_report(worker, &reporter->author, report,
                        phrase("ALREADY_SET DENIED REJECTED TOO_LATE CLOCK_AHEAD%s",
                               run.observing.quota > 0 ? " QUOTA" : "")
                            .text);
    check_refusal_by_time(worker);
    /* The key may have been rotated just now, and a node that lags knows neither new keys nor new
     * rules. */
    worker->has_failed |= is_among(worker->detail.error, "DENIED REJECTED");
}

/* In a joint namespace, it matters whether a right ends before a report is endorsed. */
static const char *draw_terms(void)
{
    if (run.observing.has_hand_overs && one_in(4))
        return ",'ttl_ms':12000";
    return one_in(2) ? ",'leases_max':2" : "";
}

void step_report(struct worker *worker)
{
    static const enum author_change changes[] = {AUTHOR_ROTATES, AUTHOR_ROTATES, AUTHOR_ROTATES,
                                                 AUTHOR_GETS_IMPOSED_KEY, AUTHOR_DELEGATES};
    struct reporter *reporter = worker->memory;

    if (reporter == nullptr) {
        reporter = worker->memory = mem_new(1, sizeof(*reporter));
        reporter->wall_error_us =
            one_in(2) ? 0 : (int64_t)draw(0, 9 * SECOND) - 6 * (int64_t)SECOND;
        worker->pause_ms /= 2;
    }
    if (!author_follow(&reporter->author) && !author_begin(worker, &reporter->author, draw_terms()))
        return;
    await_writing_time();
    for (uint32_t n = draw(1, 3); n > 0 && !worker->has_failed; n--)
        report_once(worker, reporter);
    if (run.phase == PHASE_TROUBLE && one_in(6))
        (void)author_change(worker, &reporter->author, DRAW_FROM(changes));
}

/* As `apm2 observe put` does without a key. A small number is its own MessagePack. */
void step_observe_as_node(struct worker *worker)
{
    const struct phrase id = run.observing.has_hand_overs && one_in(2)
                                 ? phrase("node/%s/0", site_draw()->host->name)
                                 : draw_shared_id();
    const uint8_t value = (uint8_t)draw(0, 4);
    const struct wire_observe_put put = {.request = 1,
                                         .space = span_of_text(run.observing.space),
                                         .kind = span_of_text(DRAW_FROM(kinds)),
                                         .key = span_of_text(id.text),
                                         .payload = span_of(&value, 1)};
    uint8_t frame[256];

    await_writing_time();
    (void)site_send_anti_entropy(
        site_draw(), span_of(frame, wire_encode(WIRE_observe_put, &put, frame, sizeof(frame))),
        WIRE_observe_put_reply);
}
