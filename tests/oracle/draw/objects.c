/* Random puts and transactions. */
#include "tests/oracle/draw/draw.h"

static struct object_edits edits;

static struct span draw_object_name(struct draw *draw)
{
    static const int long_sizes[] = {512, 513, 1024, 1025};

    if (draw_oddity(draw))
        return text_of("%s1", draw_type_prefix(draw).data);
    if (draw_one_in(draw, 20))
        return text_of("a/%0*d", long_sizes[draw_below(draw, 4)] - 2, 0);
    if (draw->flavour->joint != JOINT_NONE && draw_one_in(draw, 12))
        return DRAW_TEXT(draw, "a!!compacted", "a/!!compacted", "a!compacted", "a!!compacted/");
    return draw_name(draw);
}

/* Some take about a whole number of cells. */
static struct span draw_value(struct draw *draw)
{
    const uint32_t n_cells = 1 + draw_below(draw, 8), short_by = draw_below(draw, 5);

    if (draw_one_in(draw, 3))
        return text_of("x%0*u", (int)(256 * n_cells - short_by - 1), draw_below(draw, 2));
    if (draw->flavour->joint != JOINT_NONE && draw_one_in(draw, 4)) /* a revision, or too long */
        return DRAW_TEXT(draw, "99999999999999999999", "999999999999999999999");
    return DRAW_TEXT(draw, "", "x", "x0", "y");
}

static uint64_t draw_near(struct draw *draw, uint64_t number)
{
    const uint32_t choice = draw_below(draw, 6);

    return choice == 0 && number > 0 ? number - 1 : number + (choice == 1);
}

static struct object_fact present(const struct draw *draw, struct span name)
{
    const struct model_object *object = model_object(draw->model, draw->space, name);

    return object != nullptr ? object->fact : (struct object_fact){.revision = 0};
}

static struct object_edit draw_single(struct draw *draw, enum object_action action)
{
    struct object_edit edit = {action, .name = draw_object_name(draw)};

    edit.has_if_revision = action == OBJECT_EXPECT || draw_one_in(draw, 5);
    if (edit.has_if_revision)
        edit.if_revision = draw_near(draw, present(draw, edit.name).revision);
    if (action == OBJECT_PUT)
        edit.value = draw_value(draw);
    if (action == OBJECT_PUT && draw_one_in(draw, 3))
        draw_lease(draw, &edit.lease, &edit.lease_id);
    return edit;
}

/* With about the count and the newest revision that the range has. */
static struct object_edit draw_range(struct draw *draw, enum object_action action)
{
    struct object_edit edit = {action,
                               .name = draw_one_in(draw, 2) ? draw_name(draw) : draw_prefix(draw)};
    uint64_t newest = 0;

    edit.to =
        draw_one_in(draw, 2) ? draw_name(draw) : DRAW_TEXT(draw, "", "a0", "a00", "a/b0", "b", "c");
    EACH (object, draw->model->objects) {
        if (object->space != draw->space || !span_is_between(object->fact.name, edit.name, edit.to))
            continue;
        edit.count++;
        newest = object->fact.revision > newest ? object->fact.revision : newest;
    }
    edit.count = draw_near(draw, edit.count);
    edit.has_if_revision = action == OBJECT_EXPECT_RANGE;
    if (edit.has_if_revision)
        edit.if_revision = draw_near(draw, newest);
    else if (draw_one_in(draw, 2) || edit.count == 0)
        edit.count = 100;
    return edit;
}

static struct object_edit draw_compare(struct draw *draw)
{
    struct object_edit edit = {OBJECT_COMPARE, .name = draw_object_name(draw)};

    if (draw_one_in(draw, 3))
        edit = draw_range(draw, OBJECT_COMPARE);
    const struct object_fact now = present(draw, edit.name);
    const uint64_t numbers[] = {now.revision, now.created, now.n_changes};
    edit.property = draw_below(draw, OBJECT_LEASE + 1);
    edit.relation = draw_below(draw, OBJECT_NOT_EQUAL + 1);
    if (edit.property == OBJECT_VALUE)
        edit.value = draw_one_in(draw, 2) ? now.value : draw_value(draw);
    else if (edit.property == OBJECT_LEASE)
        edit.lease = draw_one_in(draw, 2) ? now.lease : draw_name(draw);
    else
        edit.number = draw_near(draw, numbers[edit.property]);
    return edit;
}

static struct object_edit draw_edit(struct draw *draw, bool is_small, uint32_t n_following)
{
    const enum object_action action =
        draw_one_in(draw, 4) ? OBJECT_PUT
                             : draw_below(draw, is_small ? OBJECT_DELETE_RANGE : OBJECT_SKIP + 1);

    if (action <= OBJECT_DELETE)
        return draw_single(draw, action);
    if (action <= OBJECT_DELETE_RANGE)
        return draw_range(draw, action);
    const uint64_t skip = draw_below(draw, n_following + 1);
    struct object_edit edit = skip > 0 && draw_one_in(draw, 4)
                                  ? (struct object_edit){.action = OBJECT_SKIP}
                                  : draw_compare(draw);
    edit.skip = skip;
    return edit;
}

struct wire_event draw_encode_edits(struct draw *draw, const struct object_edits *list,
                                    bool is_small)
{
    static uint8_t bytes[EVENT_BYTES_MAX];
    struct writer writer = writer_of(bytes, sizeof(bytes));

    object_edits_write(list, &writer);
    union event_payload payload = {.ObjectsChanged.changes = span_of(bytes, writer.size)};
    if (draw_oddity(draw))
        payload.ObjectsChanged.before_ms = draw->time_ms + draw_below(draw, 2);
    return draw_encode(draw, is_small ? EVENT_ObjectsChanged : EVENT_ObjectsTransacted, &payload);
}

struct wire_event draw_put(struct draw *draw)
{
    edits.n = 1;
    edits.list[0] = draw_single(draw, OBJECT_PUT);
    if (draw->round > 0)
        edits.list[0].name = text_of("%s.%u", edits.list[0].name.data, draw->round);
    return draw_encode_edits(draw, &edits, draw_one_in(draw, 2));
}

struct wire_event draw_transaction(struct draw *draw)
{
    const bool is_small = draw_one_in(draw, 4);
    const uint32_t n_fillers = draw_one_in(draw, 40) ? 127 : 0; /* to reach the limit of writes */

    if (model_is_t0(&draw->signer) && draw_one_in(draw, 2)) {
        edits.n = 1;
        edits.list[0] = (struct object_edit){OBJECT_DELETE,
                                             .name = text_of("%s1", draw_type_prefix(draw).data)};
        return draw_encode_edits(draw, &edits, is_small);
    }
    edits.n = n_fillers + draw_below(draw, 6);
    for (uint32_t i = 0; i < edits.n; i++)
        edits.list[i] = i < n_fillers
                            ? (struct object_edit){OBJECT_DELETE, .name = text_of("a/1.%u", i)}
                            : draw_edit(draw, is_small, edits.n - i - 1);
    return draw_encode_edits(draw, &edits, is_small);
}
