#include "common/pure/event/event.h"

#include "common/pure/base/must.h"
#include "common/pure/wire/wire_quick.h"

#define NEED_REQUIRED true
#define NEED_OPTIONAL false
#define FIELD_ROW(T, kind, field, min, max, need)                                                  \
    {#field,                                                                                       \
     sizeof(#field) - 1,                                                                           \
     EVENT_KIND_##kind,                                                                            \
     NEED_##need,                                                                                  \
     min,                                                                                          \
     max,                                                                                          \
     offsetof(struct payload_##T, field)},
#define FIELD_TABLE(number, name, family, verb)                                                    \
    static const struct event_field fields_##name[] = {EVENT_FIELDS_##name(FIELD_ROW, name)};      \
    static_assert(N_ELEMENTS(fields_##name) <= QUICK_FIXMAP_MAX, "a payload's head is one byte");
EVENTS_IMPLEMENTED(FIELD_TABLE)
EVENTS_DERIVED(FIELD_TABLE)

#define INFO_WITH(number, name, family, verb, status, fields, n_fields, size)                      \
    [number] = {#name, #family, #verb, status, fields, n_fields, size},
#define INFO_IMPLEMENTED(number, name, family, verb)                                               \
    INFO_WITH(number, name, family, verb, EVENT_IMPLEMENTED, fields_##name,                        \
              N_ELEMENTS(fields_##name), sizeof(struct payload_##name))
#define INFO_DERIVED(number, name, family, verb)                                                   \
    INFO_WITH(number, name, family, verb, EVENT_DERIVED, fields_##name, N_ELEMENTS(fields_##name), \
              sizeof(struct payload_##name))
#define INFO_LATER(number, name, family, verb)                                                     \
    INFO_WITH(number, name, family, verb, EVENT_LATER, nullptr, 0, 0)
#define INFO_RETIRED(number, name, family, verb)                                                   \
    INFO_WITH(number, name, family, verb, EVENT_RETIRED, nullptr, 0, 0)

static const struct event_info infos[EVENT_NONE] = {
    EVENTS_IMPLEMENTED(INFO_IMPLEMENTED) EVENTS_DERIVED(INFO_DERIVED) EVENTS_LATER(INFO_LATER)
        EVENTS_RETIRED(INFO_RETIRED)};

/* Without their final zero: names are compared as spans. */
#define NAME_SIZE(number, name, family, verb) [number] = sizeof(#name) - 1,
static const uint8_t name_sizes[EVENT_NONE] = {EVENTS(NAME_SIZE)};

uint64_t event_rules(enum event_type type)
{
#define OF_RULES_3(number, name, family, verb) [number] = 3,
#define OF_RULES_4(number, name, family, verb) [number] = 4,
#define OF_RULES_5(number, name, family, verb) [number] = 5,
#define OF_RULES_6(number, name, family, verb) [number] = 6,
    static const uint8_t rules[EVENT_NONE] = {
        EVENTS_OF_RULES_3(OF_RULES_3) EVENTS_DERIVED_OF_RULES_3(OF_RULES_3)
            EVENTS_OF_RULES_4(OF_RULES_4) EVENTS_DERIVED_OF_RULES_4(OF_RULES_4)
                EVENTS_OF_RULES_5(OF_RULES_5) EVENTS_DERIVED_OF_RULES_5(OF_RULES_5)
                    EVENTS_OF_RULES_6(OF_RULES_6) EVENTS_DERIVED_OF_RULES_6(OF_RULES_6)};
#undef OF_RULES_3
#undef OF_RULES_4
#undef OF_RULES_5
#undef OF_RULES_6

    return type < EVENT_NONE && rules[type] != 0 ? rules[type] : 1;
}

/* A key that may take a lease could always wait for it, by asking again and again. */
const char *event_retirement(enum event_type type)
{
#define INSTEAD(number, name, family, verb) [number] = ("retired; " EVENT_INSTEAD_##name),
    static const char *const texts[EVENT_NONE] = {EVENTS_RETIRED(INSTEAD)};
#undef INSTEAD

    MUST(type < EVENT_NONE && texts[type] != nullptr);
    return texts[type];
}

bool event_changes_set(enum event_type type)
{
    return type == EVENT_EpochChanged || type == EVENT_ValidatorRemoved ||
           type == EVENT_ValidatorReinstated || type == EVENT_ValidatorKeyRotated ||
           type == EVENT_RootSetChanged || type == EVENT_NamespaceCreated ||
           type == EVENT_ParameterChanged || type == EVENT_NamespaceRootReplaced;
}

enum event_type event_type_of(struct span name)
{
    for (unsigned int i = 0; i < EVENT_NONE; i++) {
        if (name_sizes[i] == name.size && quick_eq(span_of(infos[i].name, name.size), name))
            return (enum event_type)i;
    }
    return EVENT_NONE;
}

const struct event_info *event_info(enum event_type type)
{
    MUST(type < EVENT_NONE);
    return &infos[type];
}
