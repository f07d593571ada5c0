"""server.py CALLS FAULT: a receiver of the completion feed on the cell's own loopback."""
import http.server
import sys
import threading
import time

CALLS, FAULT = sys.argv[1:]


class Receiver(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        self.rfile.read(int(self.headers['Content-Length']))
        if FAULT == 'hangs':
            threading.Event().wait()
        if FAULT == 'slow':
            time.sleep(2)
        if FAULT == 'garbage':
            self.wfile.write(b'\xff\0garbage\r\n\r\n')
            return
        with open(CALLS, 'a') as calls:
            print(file=calls)
        self.send_response(201)
        self.send_header('Content-Length', '0')
        self.end_headers()

    do_PUT = do_POST


http.server.ThreadingHTTPServer(('127.0.0.1', 9200), Receiver).serve_forever()
