module allocator

go 1.22
