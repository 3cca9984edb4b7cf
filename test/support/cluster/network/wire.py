"""A switch in user space between hosts, which loses, delays and filters frames as configured.

It runs in a network namespace that holds one end of a veth pair for each host. Its arguments are a seed and the names
of these ends. The kernels that these tests run on do not all have tc's netem or nftables.

Each line of standard input replaces all rules and is acknowledged with "ok":

    {"w1>w2": {"loss": 1}, "w2>w1": {"loss": 0.1, "delayMs": 200}}

A rule is a `Link` of network.ts, for the frames from one port to another.
"""

import heapq
import json
import random
import select
import socket
import struct
import sys
import time

ETH_P_ALL = 3
SOL_PACKET = 263
PACKET_VNET_HDR = 15
PACKET_IGNORE_OUTGOING = 23
# virtio_net_hdr: checksum work that the sender's kernel has left over; passed on unchanged.
HEADER_BYTES = 10
FRAME_BYTES_MAX = HEADER_BYTES + 65_536 + 64
# Frames in transit; more are lost, as in a router.
DELAYED_MAX = 20_000
# A link with a bandwidth drops the frames that would wait longer than this.
QUEUE_SECONDS_MAX = 0.1
IP_START = HEADER_BYTES + 14
IPV4 = b"\x08\x00"
FIN, SYN, RST, ACK = 1, 2, 4, 16


def open_port(name):
    port = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(ETH_P_ALL))
    port.setsockopt(SOL_PACKET, PACKET_VNET_HDR, 1)
    port.setsockopt(SOL_PACKET, PACKET_IGNORE_OUTGOING, 1)
    port.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 8 << 20)
    port.bind((name, 0))
    port.setblocking(False)
    return port


def checksum(data):
    """RFC 1071, for an even number of bytes."""
    return struct.pack("!H", -int.from_bytes(data, "big") % 0xFFFF)


class Segment:
    """The headers of a frame with TCP over IPv4."""

    def __init__(self, frame):
        self.target_mac, self.source_mac = struct.unpack_from("6s6s", frame, HEADER_BYTES)
        version, total, self.source, self.target = struct.unpack_from("!BxH8x4s4s", frame, IP_START)
        ip_bytes = 4 * (version & 15)
        tcp = struct.unpack_from("!HHIIBB", frame, IP_START + ip_bytes)
        self.source_port, self.target_port, self.seq, self.ack, offset, self.flags = tcp
        self.length = total - ip_bytes - 4 * (offset >> 4) + bool(self.flags & (SYN | FIN))
        self.flow = (self.source, self.source_port, self.target, self.target_port)

    def reset(self):
        """The frame with which a closed port responds (RFC 9293 section 3.10.7.1)."""
        seq, ack, flags = (self.ack, 0, RST) if self.flags & ACK else (0, (self.seq + self.length) % 2**32, RST | ACK)
        addresses = self.target + self.source
        tcp = struct.pack("!HHIIBBH", self.target_port, self.source_port, seq, ack, 5 << 4, flags, 0)
        tcp += checksum(addresses + struct.pack("!HH", socket.IPPROTO_TCP, 20) + tcp) + bytes(2)
        ip = struct.pack("!BxH4xBB", 0x45, 40, 64, socket.IPPROTO_TCP)
        ip += checksum(ip + addresses) + addresses
        return bytes(HEADER_BYTES) + self.source_mac + self.target_mac + IPV4 + ip + tcp


class Switch:
    def __init__(self, seed, names):
        self.ports = {name: open_port(name) for name in names}
        self.names = {port.fileno(): name for name, port in self.ports.items()}
        self.places = {}
        self.rules = {}
        self.delayed = []
        self.sequence = 0
        self.random = random.Random(seed)
        # By link: when it has sent its queue, and the flows that began after its firewall.
        self.busy_until = {}
        self.new_flows = {}

    def run(self):
        readable = [*self.ports.values(), sys.stdin.fileno()]
        pending = b""
        while True:
            for ready in select.select(readable, [], [], self.wait_seconds())[0]:
                if isinstance(ready, socket.socket):
                    self.receive(ready)
                    continue
                data = sys.stdin.buffer.raw.read(65_536)
                if not data:
                    return
                *lines, pending = (pending + data).split(b"\n")
                for line in lines:
                    self.rules = json.loads(line)
                    filtered = [link for link, rule in self.rules.items() if "firewall" in rule]
                    self.new_flows = {link: self.new_flows.get(link, set()) for link in filtered}
                    print("ok", flush=True)
            self.deliver()

    def wait_seconds(self):
        return max(0.0, self.delayed[0][0] - time.monotonic()) if self.delayed else None

    def receive(self, port):
        source = self.names[port.fileno()]
        try:
            frame = port.recv(FRAME_BYTES_MAX)
        except BlockingIOError:
            return
        to, sender = frame[HEADER_BYTES : HEADER_BYTES + 6], frame[HEADER_BYTES + 6 : HEADER_BYTES + 12]
        self.places[sender] = source
        known = self.places.get(to)
        for target in [known] if known else self.ports:
            if target != source:
                self.forward(frame, source, target)

    def forward(self, frame, source, target):
        link = f"{source}>{target}"
        # ARP always passes. Otherwise the sender's kernel would report a silent host as unreachable.
        rule = self.rules.get(link, {}) if frame[IP_START - 2 : IP_START] == IPV4 else {}
        if self.random.random() < rule.get("loss", 0):
            return
        if "firewall" in rule and frame[IP_START + 9] == socket.IPPROTO_TCP:
            segment = Segment(frame)
            if segment.flags & SYN and rule["firewall"]["connections"] == "established":
                self.new_flows[link].add(segment.flow)
            if segment.flow not in self.new_flows[link]:
                if rule["firewall"]["action"] == "reject" and not segment.flags & RST:
                    self.send(segment.reset(), source)
                return
        now = time.monotonic()
        delay = rule.get("delayMs", 0) / 1000
        if "megabitsPerSecond" in rule:
            start = max(now, self.busy_until.get(link, 0))
            if start - now > QUEUE_SECONDS_MAX:
                return
            self.busy_until[link] = start + 8 * (len(frame) - HEADER_BYTES) / (1e6 * rule["megabitsPerSecond"])
            delay += self.busy_until[link] - now
        if delay == 0:
            self.send(frame, target)
        elif len(self.delayed) < DELAYED_MAX:
            self.sequence += 1
            heapq.heappush(self.delayed, (now + delay, self.sequence, frame, target))

    def deliver(self):
        now = time.monotonic()
        while self.delayed and self.delayed[0][0] <= now:
            _, _, frame, target = heapq.heappop(self.delayed)
            self.send(frame, target)

    def send(self, frame, target):
        try:
            self.ports[target].send(frame)
        except OSError:
            # The host's end is down or its queue is full: the frame is lost.
            pass


switch = Switch(int(sys.argv[1]), sys.argv[2:])
print("ok", flush=True)
switch.run()
