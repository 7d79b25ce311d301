write_log: write_log.c
	$(CC) -O2 $(CFLAGS) -o $@ $< $$(pkg-config --cflags --libs hapair-ports)

install: write_log
	install -D write_log $(DESTDIR)/usr/local/sbin/write_log
	install -D write-log $(DESTDIR)/usr/lib/ocf/resource.d/local/write-log
	install -D -m 644 write-log.service $(DESTDIR)/etc/systemd/system/write-log.service
	install -d $(DESTDIR)/etc/hapair/consumers.d
	echo /usr/local/sbin/write_log serve >$(DESTDIR)/etc/hapair/consumers.d/write-log.conf

.PHONY: install
