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

static int find_library(struct dl_phdr_info *loaded, size_t size, void *context)
{
    struct library *library = context;

    (void)size;
    library->loaded = *loaded;
    return segment_holds(loaded, PT_LOAD, library->inside);
}

/* 0 if there is none. The loader has made addresses absolute. */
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

/* 0 if there is none. */
static uintptr_t find_slot(const struct dl_phdr_info *loaded, const char *name)
{
    const Elf64_Rela *imports = pointer_to(dynamic_value(loaded, DT_JMPREL));
    const Elf64_Sym *symbols = pointer_to(dynamic_value(loaded, DT_SYMTAB));
    const char *names = pointer_to(dynamic_value(loaded, DT_STRTAB));
    size_t n = dynamic_value(loaded, DT_PLTRELSZ) / sizeof(*imports);

    if (imports == NULL || symbols == NULL || names == NULL)
        return 0;
    for (size_t i = 0; i < n; i++) {
        if (strcmp(names + symbols[ELF64_R_SYM(imports[i].r_info)].st_name, name) == 0)
            return loaded->dlpi_addr + imports[i].r_offset;
    }
    return 0;
}

bool import_table_replace(const void *library, const char *name, void *replacement)
{
    struct library found = {.inside = (uintptr_t)library};
    uintptr_t slot = dl_iterate_phdr(find_library, &found) ? find_slot(&found.loaded, name) : 0;
    size_t page_bytes = (size_t)getpagesize();
    uintptr_t page = slot - slot % page_bytes;

    if (slot == 0 || mprotect(pointer_to(page), page_bytes, PROT_READ | PROT_WRITE) != 0)
        return false;
    __atomic_store_n((void **)pointer_to(slot), replacement, __ATOMIC_RELEASE);
    /* The loader protects a page only if the read-only segment reaches its end. */
    return !segment_holds(&found.loaded, PT_GNU_RELRO, page + page_bytes - 1) ||
           mprotect(pointer_to(page), page_bytes, PROT_READ) == 0;
}
