/* A state with one wrong link, count or name must not survive saving and loading. */
#include "services/consensus/authority/saved/state_codec.h"

#include "services/consensus/authority/capability/capability_tree.h"
#include "services/consensus/authority/lookup/lease.h"
#include "services/consensus/authority/object/object.h"
#include "services/consensus/authority/object/typed.h"
#include "tests/support/queue_rig.h"
#include "tests/support/type_rig.h"

static struct world *world;
static struct authority *state;
static struct state_bytes saved;

/* These return the fault, or "". */
static const char *save(void)
{
    static uint8_t memory[MIB];

    saved = (struct state_bytes){.data = memory, .capacity = sizeof(memory)};
    struct codec codec = {.sink = state_bytes_sink(&saved)};
    execution_save(world->execution, &codec);
    return codec_end(&codec) != nullptr ? codec.fault : "";
}

static const char *load(void)
{
    void *arena = mmap(nullptr, world->arena_size, PROT_READ | PROT_WRITE,
                       MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    struct span left = state_bytes_span(&saved);
    struct codec codec = {.source = &(struct codec_source){state_bytes_next, &left}};

    ck_assert_ptr_ne(arena, MAP_FAILED);
    const struct execution *loaded =
        execution_load(arena, world->arena_size, &world->genesis, &(struct slot_seed){{7}}, &codec);
    ck_assert_int_eq(loaded != nullptr, codec_is_good(&codec));
    ck_assert_int_eq(munmap(arena, world->arena_size), 0);
    return codec_end(&codec) != nullptr ? codec.fault : "";
}

static void expect_fault(const char *damage, const char *said)
{
    const char *fault = save();

    if (*fault == 0)
        fault = load();
    ck_assert_msg(*fault != 0 && strstr(fault, said) != nullptr, "%s: \"%s\"", damage, fault);
}

/* Runs the statement while the field has that value. */
#define WITH(field, value, statement)                                                              \
    do {                                                                                           \
        typeof(field) swapped[2] = {(field), (value)};                                             \
        (field) = swapped[1];                                                                      \
        statement;                                                                                 \
        (field) = swapped[0];                                                                      \
    } while (0)
#define REFUSED(field, value, said) WITH(field, value, expect_fault(#field " = " #value, said))

/* Only the present value of the link or count is right. */
static void try_all_others(const char *name, uint32_t *field, uint32_t n_values)
{
    for (uint32_t value = SLOT_NONE; value != n_values; value++)
        if (value != *field)
            WITH(*field, value, expect_fault(name, ""));
}
#define EXACT(field, table) try_all_others(#field, &(field), (table).n_touched)
#define EACH_SLOT(slot, table)                                                                     \
    for (uint32_t slot = table_next(&(table), 0); (slot) != SLOT_NONE;                             \
         (slot) = table_next(&(table), (slot) + 1))

/* Replaces the first such text in the saved bytes by one of the same size. */
static void expect_fault_of_text(const char *right, const char *wrong, const char *said)
{
    ck_assert_str_eq(save(), "");
    uint8_t *at = memmem(saved.data, saved.size, right, strlen(right));
    ck_assert_ptr_nonnull(at);
    memcpy(at, text(wrong).data, text(wrong).size);
    ck_assert_msg(strstr(load(), said) != nullptr, "%s as %s: \"%s\"", right, wrong, load());
}

static struct capability *capability(const char *id)
{
    return &state->capabilities[capability_find(state, KERNEL_SPACE, text(id))];
}

static uint32_t lease_slot(const char *resource)
{
    return lease_find(state, KERNEL_SPACE, text(resource));
}

static uint32_t object_slot(const char *name)
{
    return object_find(state, KERNEL_SPACE, text(name));
}

static void add_capabilities(void)
{
    const union event_payload rotation = {
        .KeyRotated = {.new_key = actor_key(9), .possession = {{1}}}};

    EXPECT(do_grant(world, 0, "lead", 2, "*/*"), APPLIED);
    EXPECT(do_grant(world, 0, "side", 2, "lease/issue"), APPLIED);
    for (unsigned int i = 0; i < 5; i++)
        EXPECT(DELEGATE(world, 2, "lead", (char[]){'c', (char)('0' + i), 0}, 3 + i, "*/*"),
               APPLIED);
    EXPECT(world_do(world, 3, EVENT_KeyRotated, &rotation), APPLIED);
    EXPECT(do_revoke(world, 0, "c3"), APPLIED);
    EXPECT(do_revoke(world, 0, "c4"), APPLIED);
}

/* A session with two members and two waiters, two queues, and free slots in each table. */
static void add_leases(void)
{
    static const char *const resources[] = {"session", "lock-1", "lock-2", "gone-1", "gone-2"};

    for (size_t i = 0; i < N_ELEMENTS(resources); i++)
        EXPECT(do_issue(world, 0, resources[i], HOUR_MS), APPLIED);
    (void)world_bundle(world, 0);
    for (unsigned int i = 0; i < 7; i++) {
        union event_payload wish =
            issue_of(i < 2 ? &"mm"[i] : resources[1 + i % 2], &"holders"[i], HOUR_MS);
        if (i < 4)
            wish.LeaseIssued.session = grant_of(world, "session");
        (void)add_await(world, &wish);
    }
    const union event_payload wish = issue_of("gone-1", "h", HOUR_MS);
    const struct hash place = add_await(world, &wish);
    add_about(world, EVENT_LeaseAbandoned, "gone-1", &place);
    (void)world_apply(world);
    ck_assert_uint_eq(n_waiting(world, "lock-1"), 3);
    ck_assert_uint_eq(find(world, "session").n_members, 2);
    EXPECT(do_release(world, 0, "gone-1"), APPLIED);
    EXPECT(do_release(world, 0, "gone-2"), APPLIED);
}

static void set_up_under(uint64_t rules)
{
    world = world_with((struct authority_limits){
        .leases = 512, .capabilities = 512, .actors = 512, .objects = 512, .object_cells = 4096});
    state = (struct authority *)(uintptr_t)world->authority;
    world->rules = rules;
    add_capabilities();
    add_leases();
    EXPECT(EDIT(world, 0, on_lease(put_of("file-1", 9), "lock-1"),
                on_lease(put_of("file-2", 9), "lock-2"), put_of("file-3", 9)),
           APPLIED);
    EXPECT(do_register(world, 0, "orders/", ORDER), APPLIED);
    EXPECT(do_register(world, 0, "others/", ORDER_WITH(50, "", "")), APPLIED);
    EXPECT(do_register(world, 0, "others/", ORDER_WITH(60, "", "")), APPLIED);
    EXPECT(do_register(world, 0, "elsewhere/", ORDER), APPLIED);
    EXPECT(STEP(world, 0, "shop.Placed", "orders/1", CENTS(1)), APPLIED);
    ck_assert_str_eq(save(), "");
    ck_assert_str_eq(load(), "");
}

static void set_up(void)
{
    set_up_under(rules_known);
}

START_TEST(actors_are_linked_to_their_keys_and_capabilities)
{
    EACH_SLOT (slot, state->actor_table) {
        EXACT(state->actors[slot].older, state->actor_table);
        EXACT(state->actors[slot].successor, state->actor_table);
        EXACT(state->actors[slot].n_capabilities, state->actor_table);
    }
    EXACT(state->n_actors, state->actor_table);
    REFUSED(state->actors[0].key, state->actors[1].key, "twice");
    REFUSED(capability("lead")->space, 1, "link");
}
END_TEST

START_TEST(capabilities_are_linked_in_trees_and_lists)
{
    const struct table table = state->capability_table;

    EACH_SLOT (slot, table) {
        struct capability *one = &state->capabilities[slot];
        REFUSED(one->root, SLOT_NONE, "link");
        REFUSED(one->branch, SLOT_NONE, "link");
        EXACT(one->first_child, table);
        if (one->state != CAPABILITY_LIVE) {
            EXACT(one->next_ended, table);
            EXACT(one->previous_ended, table);
            REFUSED(one->state, CAPABILITY_LIVE, "link");
            continue;
        }
        REFUSED(one->state, CAPABILITY_ENDED_EXPIRED, "link");
        EXACT(one->subject, state->actor_table);
        EXACT(one->next_of_subject, table);
        EXACT(one->previous_of_subject, table);
        EXACT(one->parent, table);
        EXACT(one->next_sibling, table);
        EXACT(one->depth, table);
        if (one->depth > 0)
            EXACT(one->previous_sibling, table);
    }
    EXACT(state->first_root, table);
    EXACT(state->first_ended, table);
    EXACT(state->last_ended, table);
    EXACT(state->n_ended, table);
    EXACT(state->first_unmarked, table);
    EXACT(capability("root-b")->first_revoked, table);
}
END_TEST

START_TEST(the_list_of_unmarked_capabilities_ends)
{
    struct capability *lead = capability("lead");

    state->first_unmarked = (uint32_t)(lead - state->capabilities);
    lead->has_unmarked = true;
    lead->next_ended = SLOT_NONE;
    ck_assert_str_eq(save(), "");
    REFUSED(lead->next_ended, state->first_unmarked, "link");
}
END_TEST

START_TEST(leases_are_linked_to_sessions_and_payers)
{
    struct table *table = &state->lease_table;

    EACH_SLOT (slot, *table) {
        EXACT(state->leases[slot].next, *table);
        EXACT(state->leases[slot].previous, *table);
        REFUSED(state->leases[slot].payer, SLOT_NONE, "link");
    }
    EXACT(state->leases[lease_slot("lock-1")].first_place, state->queues.place_table);
    REFUSED(state->leases[lease_slot("session")].first_place, SLOT_NONE, "link");
    REFUSED(state->leases[lease_slot("lock-1")].n_members, 1, "link");
    REFUSED(state->leases[lease_slot("m")].id, grant_of(world, "mm"), "same id");
    REFUSED(state->cleanup.first_orphan, table->free_list, "link");
    for (uint32_t *link = &table->free_list;; link = &table->next_free[*link]) {
        EXACT(*link, *table);
        if (*link == SLOT_NONE)
            break;
    }
}
END_TEST

START_TEST(waiters_are_linked_to_queues_and_sessions)
{
    struct queues *queues = &state->queues;
    const uint32_t one = table_next(&queues->table, 0), two = table_next(&queues->table, one + 1);

    EACH_SLOT (slot, queues->place_table) {
        struct place *place = &queues->places[slot];
        EXACT(place->queue, queues->table);
        EXACT(queues->in_queue[slot].next, queues->place_table);
        EXACT(queues->in_queue[slot].previous, queues->place_table);
        REFUSED(place->session, grant_of(world, "lock-1"), "");
        REFUSED(place->n_charges, 0, "no capability");
        REFUSED(place->charges[0].slot, SLOT_NONE, "no capability");
    }
    EXACT(queues->first_orphan, queues->place_table);
    EXACT(queues->all[one].n, queues->place_table);
    REFUSED(queues->all[one].first, queues->all[two].first, "link");
}
END_TEST

/* As a block leaves them that has used up its budget for hand-overs and calls. */
START_TEST(queues_with_work_left_are_linked)
{
    struct queues *queues = &state->queues;
    const uint32_t one = table_next(&queues->table, 0), two = table_next(&queues->table, one + 1);

    EACH_SLOT (slot, queues->table) {
        const uint32_t other = slot == one ? two : one;
        queues->all[slot].is_due = true;
        queues->all[slot].next_to_call = queues->all[slot].first;
        queues->in_due[slot] = queues->in_called[slot] = (struct ring_link){other, other};
    }
    queues->first_due = queues->first_called = one;
    ck_assert_str_eq(save(), "");
    ck_assert_str_eq(load(), "");
    EXACT(queues->in_due[two].next, queues->table);
    EXACT(queues->in_called[two].next, queues->table);
    REFUSED(queues->first_due, SLOT_NONE, "link");
    REFUSED(queues->first_called, SLOT_NONE, "link");
    REFUSED(queues->all[two].is_due, false, "link");
    REFUSED(queues->all[two].next_to_call, SLOT_NONE, "link");
    REFUSED(queues->all[two].next_to_call, queues->all[one].first, "link");
    queues->places[queues->place_table.free_list].queue = two;
    REFUSED(queues->all[two].next_to_call, queues->place_table.free_list, "link");
}
END_TEST

START_TEST(objects_match_their_leases_payers_and_types)
{
    struct objects *objects = &state->objects;
    struct object *leased = &objects->all[object_slot("file-2")];
    struct object *plain = &objects->all[object_slot("file-3")];

    REFUSED(leased->lease_id, plain->lease_id, "malformed");
    REFUSED(plain->lease_id, leased->lease_id, "malformed");
    REFUSED(leased->lease_id, grant_of(world, "session"), "link");
    REFUSED(plain->payers.n, 0, "no capability");
    REFUSED(plain->payers.n_made, state->n_capabilities_made + 1, "no capability");
    REFUSED(objects->all[object_slot("orders/1")].is_typed, false, "type of its prefix");
    objects->on_lease[object_slot("file-1")].next = object_slot("file-3");
    REFUSED(objects->on_lease[object_slot("file-3")].next, object_slot("file-1"), "link");
}
END_TEST

START_TEST(names_are_valid_and_unique)
{
    expect_fault_of_text("lease/issue", "lease/ ssue", "rights");
    expect_fault_of_text("side", "lead", "twice");
    expect_fault_of_text("lock-1", "lock-2", "twice");
    expect_fault_of_text("file-1", "file-2", "twice");
    expect_fault_of_text("file-1", "file\n1", "malformed");
    expect_fault_of_text("payments", "paymentz", "heads");
    expect_fault_of_text("others/", "other\n/", "prefix");
    expect_fault_of_text("elsewhere/", "orders/ab/", "prefix");
    expect_fault_of_text("orders/1", "orderz/1", "type of its prefix");
    expect_fault_of_text("states", "statez", "definition is invalid");
    REFUSED(state->spaces[1], state->spaces[0], "twice");
    REFUSED(state->spaces[1].size, 0, "nameless");
    REFUSED(state->n_spaces, 0, "no namespace");
}
END_TEST

START_TEST(a_state_fits_its_genesis)
{
    REFUSED(state->limits.leases, 511, "below that of genesis");
    REFUSED(world->genesis.limits.leases, UINT32_MAX, "genesis");
    REFUSED(world->schemas[1], world->schemas[0], "genesis");
    world->genesis.limits.object_cells = state->objects.n_cells - 1;
    REFUSED(state->limits.object_cells, state->objects.n_cells - 1, "more cells");
    state->limits.object_cells = state->objects.n_cells;
    world->genesis.limits.object_cells++;
    ck_assert_str_eq(save(), "");
    ck_assert_str_eq(load(), "");
}
END_TEST

/* A forked process saves the state, and each page that it wrote to would have to be copied. */
START_TEST(saving_writes_nothing_to_the_state)
{
    ck_assert_int_eq(mprotect(world->arena, world->arena_size, PROT_READ), 0);
    ck_assert_str_eq(save(), "");
}
END_TEST

/* Keys, hashes and texts are each read at once, so only their first bytes are tried. */
static size_t next_to_damage(size_t at)
{
    const uint8_t *bytes = saved.data;

    for (at++; at > 3 && at + 1 < saved.size; at++) {
        const bool is_dense = bytes[at - 2] >= ' ' && bytes[at - 1] >= ' ' && bytes[at] >= ' ';
        if (!is_dense && memcmp(&bytes[at - 4], &bytes[at - 3], 5) != 0)
            break;
    }
    return at;
}

START_TEST(a_state_may_be_cut_off_in_any_field)
{
    const size_t size = saved.size;

    for (size_t at = 0; at < size; at = next_to_damage(at + 2)) {
        saved.size = at;
        ck_assert_str_eq(load(), "it ends too early");
        saved.size = size;
    }
}
END_TEST

/* Saves the state, and finds the byte that another valid value of the field would change. */
static uint8_t *saved_byte_of(uint32_t *field, uint32_t other_value)
{
    static uint8_t other[MIB];
    size_t at = 0;

    WITH(*field, other_value, ck_assert_str_eq(save(), ""));
    memcpy(other, saved.data, saved.size);
    ck_assert_str_eq(save(), "");
    while (at < saved.size && saved.data[at] == other[at])
        at++;
    return &saved.data[at];
}

/* Before an object's state come two places of versions under rules 5. Under rules 6 there is one,
 * and the number of a dropped version. */
START_TEST(a_typed_object_has_a_version_and_one_of_its_states)
{
    set_up_under((uint64_t)_i);
    struct typed *typed = typed_at(state, object_slot("orders/1"));
    struct type_version *const *versions = state->types->shelves[KERNEL_SPACE].versions;
    uint8_t *its_state = saved_byte_of(&typed->state, (typed->state + 1) % 3);
    uint8_t *its_version = its_state - 2;

    if (_i == 5)
        WITH(*its_version, 0, ck_assert_str_eq(load(), "an object is in no state of its type"));
    for (uint8_t *place = its_version; place < its_state - (_i == 6); place++)
        WITH(*place, 2, ck_assert_str_eq(load(), "an object names a version of another type"));
    for (*its_state = 3; *its_state <= DEFINITION_STATES_MAX; ++*its_state)
        ck_assert_str_eq(load(), "an object is in no state of its type");
    /* The second version would allow less than the first, without being marked as breaking. */
    REFUSED(versions[1]->definition, versions[0]->definition, "does not fit");
}
END_TEST

START_TEST(the_longest_name_of_a_typed_object_is_restored)
{
    char name[EVENT_RESOURCE_MAX + 1];

    (void)snprintf(name, sizeof(name), "orders/%0*d", (int)EVENT_RESOURCE_MAX - 7, 0);
    EXPECT(STEP(world, 0, "shop.Placed", name, CENTS(1)), APPLIED);
    ck_assert_str_eq(save(), "");
    ck_assert_str_eq(load(), "");
}
END_TEST

START_TEST(entries_have_names_and_owners)
{
    REFUSED(capability("side")->id_size, 0, "no id");
    REFUSED(state->leases[lease_slot("m")].resource_size, 0, "no resource");
    state->objects.all[object_slot("file-3")].lease_size = 1; /* a zero byte */
    expect_fault("a lease without an id", "malformed");
}
END_TEST

/* The limits were raised, and this process has reserved only what genesis needs. */
START_TEST(a_state_fits_the_reserved_room)
{
    REFUSED(world->genesis.limits.leases, 2, "room");
    REFUSED(world->genesis.limits.capabilities, 2, "room");
    REFUSED(world->genesis.limits.objects, 2, "room");
}
END_TEST

UNIT_MAIN("state_codec", set_up, worlds_end, {
    tcase_add_test(tc, actors_are_linked_to_their_keys_and_capabilities);
    tcase_add_test(tc, capabilities_are_linked_in_trees_and_lists);
    tcase_add_test(tc, the_list_of_unmarked_capabilities_ends);
    tcase_add_test(tc, leases_are_linked_to_sessions_and_payers);
    tcase_add_test(tc, waiters_are_linked_to_queues_and_sessions);
    tcase_add_test(tc, queues_with_work_left_are_linked);
    tcase_add_test(tc, objects_match_their_leases_payers_and_types);
    tcase_add_test(tc, names_are_valid_and_unique);
    tcase_add_test(tc, a_state_fits_its_genesis);
    tcase_add_test(tc, saving_writes_nothing_to_the_state);
    tcase_add_test(tc, a_state_may_be_cut_off_in_any_field);
    tcase_add_loop_test(tc, a_typed_object_has_a_version_and_one_of_its_states, 5, 7);
    tcase_add_test(tc, the_longest_name_of_a_typed_object_is_restored);
    tcase_add_test(tc, entries_have_names_and_owners);
    tcase_add_test(tc, a_state_fits_the_reserved_room);
})
