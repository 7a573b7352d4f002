using System.Net;
using System.Runtime.InteropServices;
using System.Text;
using Hive.TestKit;
using Hive.TestKit.Racks;
using Microsoft.Win32.SafeHandles;

namespace Hive.EndToEnd.Outages;

/// <summary>
/// Connects both machines of a <see cref="Site"/> by tun devices. Like WireGuard with one allowed
/// address for each peer, it drops all packets that are not between these addresses.
/// </summary>
internal sealed partial class Vpn(Site site) : IAsyncDisposable
{
    private const string Device = "vpn0";
    private const uint SetInterface = 0x400454ca;
    private const short TunWithoutHeader = 0x1001;
    private readonly List<FileStream> _ends = [];
    private Task[] _pumps = [];

    public static string Address(int machine) => $"100.64.0.{machine}";

    public static async Task<Vpn> StartAsync(Site site, int mtu)
    {
        var vpn = new Vpn(site);
        for (int machine = 1; machine <= 2; machine++)
        {
            if (Inside.Run(site.Place(machine), vpn.Open) is { Length: > 0 } problem) throw new IOException(problem);
            await site.RunAsync(machine, $"ip addr add {Address(machine)}/24 dev {Device}; ip link set {Device} mtu {mtu} up");
        }
        vpn._pumps = [vpn.PumpAsync(1, 2), vpn.PumpAsync(2, 1)];
        return vpn;
    }

    public async ValueTask DisposeAsync()
    {
        for (int machine = 1; machine <= 2; machine++) await site.RunAsync(machine, $"ip link del {Device}");
        await Task.WhenAll(_pumps);
        foreach (FileStream end in _ends) await end.DisposeAsync();
    }

    private string Open()
    {
        var end = new FileStream("/dev/net/tun", FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite, bufferSize: 0);
        _ends.Add(end);
        byte[] request = new byte[40];
        Encoding.ASCII.GetBytes(Device, request);
        MemoryMarshal.Write(request.AsSpan(16), TunWithoutHeader);
        return Control(end.SafeFileHandle, SetInterface, request) == 0 ? "" : Marshal.GetLastPInvokeErrorMessage();
    }

    private Task PumpAsync(int from, int to) => Task.Factory.StartNew(() =>
    {
        byte[] allowed = [.. IPAddress.Parse(Address(from)).GetAddressBytes(), .. IPAddress.Parse(Address(to)).GetAddressBytes()];
        byte[] packet = new byte[ushort.MaxValue];
        try
        {
            for (int length; (length = _ends[from - 1].Read(packet)) > 0;)
            {
                if (packet.AsSpan(12, 8).SequenceEqual(allowed)) _ends[to - 1].Write(packet, 0, length);
            }
        }
        catch (IOException)
        {
            // The device was deleted.
        }
    }, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    [LibraryImport("libc", EntryPoint = "ioctl", SetLastError = true)]
    private static partial int Control(SafeFileHandle file, nuint request, Span<byte> argument);
}
