#include "common/platform/os/import_table.h"

#include <link.h>
#include <stdint.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

struct library {
    uintptr_t inside;
    struct dl_phdr_info loaded;
};

static void *pointer_to(uintptr_t address)
{
    return (void *)address; /* NOLINT(performance-no-int-to-ptr): ELF gives addresses as numbers */
}

static bool segment_holds(const struct dl_phdr_info *loaded, uint32_t type, uintptr_t address)
{
    for (unsigned i = 0; i < loaded->dlpi_phnum; i++) {
        const Elf64_Phdr *segment = &loaded->dlpi_phdr[i];
        uintptr_t start = loaded->dlpi_addr + segment->p_vaddr;
        if (segment->p_type == type && address >= start && address - start < segment->p_memsz)
            return true;
    }
    return false;
}

static int find_library(struct dl_phdr_info *loaded, size_t, void *context)
{
    struct library *library = context;

    library->loaded = *loaded;
    return segment_holds(loaded, PT_LOAD, library->inside);
}

/* 0 if there is none. */
static uintptr_t dynamic_value(const struct dl_phdr_info *loaded, int64_t tag)
{
    for (unsigned i = 0; i < loaded->dlpi_phnum; i++) {
        if (loaded->dlpi_phdr[i].p_type != PT_DYNAMIC)
            continue;
        const Elf64_Dyn *entry = pointer_to(loaded->dlpi_addr + loaded->dlpi_phdr[i].p_vaddr);
        while (entry->d_tag != DT_NULL && entry->d_tag != tag)
            entry++;
        return entry->d_tag == tag ? entry->d_un.d_val : 0;
    }
    return 0;
}

/* nullptr if there is none. Most loaders make these addresses absolute, but not all. */
static const void *dynamic_table(const struct dl_phdr_info *loaded, int64_t tag)
{
    uintptr_t address = dynamic_value(loaded, tag);

    if (address == 0)
        return nullptr;
    return pointer_to(address < loaded->dlpi_addr ? loaded->dlpi_addr + address : address);
}

static bool write_slot(const struct dl_phdr_info *loaded, uintptr_t slot, void *replacement)
{
    size_t page_bytes = (size_t)getpagesize();
    uintptr_t page = slot - slot % page_bytes;

    if (mprotect(pointer_to(page), page_bytes, PROT_READ | PROT_WRITE) != 0)
        return false;
    __atomic_store_n((void **)pointer_to(slot), replacement, __ATOMIC_RELEASE);
    /* The loader protects a page only if the read-only segment reaches its end. */
    return !segment_holds(loaded, PT_GNU_RELRO, page + page_bytes - 1) ||
           mprotect(pointer_to(page), page_bytes, PROT_READ) == 0;
}

const char *import_table_soname(const void *library)
{
    struct library found = {.inside = (uintptr_t)library};

    if (!dl_iterate_phdr(find_library, &found))
        return "";
    const char *names = dynamic_table(&found.loaded, DT_STRTAB);
    return names != nullptr ? names + dynamic_value(&found.loaded, DT_SONAME) : "";
}

enum import_result import_table_replace(const void *library, const char *name, void *replacement)
{
    /* Calls through the PLT are in the first list. The second has GLOB_DAT entries, which code
     * compiled with -fno-plt calls through, and function pointers in data. */
    static const struct {
        int64_t start, bytes;
    } lists[] = {{DT_JMPREL, DT_PLTRELSZ}, {DT_RELA, DT_RELASZ}};
    struct library found = {.inside = (uintptr_t)library};
    const struct dl_phdr_info *loaded = &found.loaded;
    enum import_result result = IMPORT_MISSING;

    if (!dl_iterate_phdr(find_library, &found))
        return IMPORT_MISSING;
    const Elf64_Sym *symbols = dynamic_table(loaded, DT_SYMTAB);
    const char *names = dynamic_table(loaded, DT_STRTAB);
    if (symbols == nullptr || names == nullptr)
        return IMPORT_MISSING;
    for (size_t list = 0; list < sizeof(lists) / sizeof(lists[0]); list++) {
        const Elf64_Rela *entries = dynamic_table(loaded, lists[list].start);
        size_t n = dynamic_value(loaded, lists[list].bytes) / sizeof(*entries);
        for (size_t i = 0; entries != nullptr && i < n; i++) {
            const Elf64_Sym *symbol = &symbols[ELF64_R_SYM(entries[i].r_info)];
            if (entries[i].r_addend != 0 || strcmp(names + symbol->st_name, name) != 0)
                continue;
            if (!write_slot(loaded, loaded->dlpi_addr + entries[i].r_offset, replacement))
                return IMPORT_PROTECTED;
            result = IMPORT_REPLACED;
        }
    }
    return result;
}
