using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Hive.Drone.Contracts;

namespace Hive.Drone.Shell;

/// <summary>The address of this node for other machines.</summary>
public static class MachineAddress
{
    /// <summary>
    /// The configured address, or the one on which the drone listens, or the machine's first one.
    /// </summary>
    public static IPAddress Of(DroneOptions options)
    {
        if (options.Address is { } given) return given;
        if (!options.Listen.Address.Equals(IPAddress.Any) && !options.Listen.Address.Equals(IPAddress.IPv6Any))
        {
            return options.Listen.Address;
        }
        foreach (NetworkInterface card in NetworkInterface.GetAllNetworkInterfaces())
        {
            if (card.OperationalStatus != OperationalStatus.Up || card.NetworkInterfaceType == NetworkInterfaceType.Loopback
                || card.Name.StartsWith("docker", StringComparison.Ordinal))
            {
                continue;
            }
            foreach (UnicastIPAddressInformation address in card.GetIPProperties().UnicastAddresses)
            {
                if (address.Address.AddressFamily == AddressFamily.InterNetwork) return address.Address;
            }
        }
        return IPAddress.Loopback;
    }

    /// <summary>The hardware address of the interface that has an address. Null if it has none, like that of a VPN.</summary>
    internal static string? HardwareOf(IPAddress address)
    {
        if (IPAddress.IsLoopback(address)) return "loopback";
        byte[] hardware = NetworkInterface.GetAllNetworkInterfaces()
            .FirstOrDefault(card => card.GetIPProperties().UnicastAddresses.Any(own => own.Address.Equals(address)))
            ?.GetPhysicalAddress().GetAddressBytes() ?? [];
        return hardware.Any(part => part != 0) ? Convert.ToHexStringLower(hardware) : null;
    }

    /// <summary>The address, and in a dual-stack cluster one of the other family on the same interface, if there is one.</summary>
    public static AddressPair PairOf(DroneOptions options)
    {
        IPAddress primary = Of(options);
        if (!options.IsDualStack || IPAddress.IsLoopback(primary)) return primary.ToString();
        AddressFamily other = primary.AddressFamily == AddressFamily.InterNetwork
            ? AddressFamily.InterNetworkV6
            : AddressFamily.InterNetwork;
        foreach (NetworkInterface card in NetworkInterface.GetAllNetworkInterfaces())
        {
            IPAddress[] here = [.. card.GetIPProperties().UnicastAddresses.Select(a => a.Address)];
            if (!here.Contains(primary)) continue;
            IPAddress? second = here.FirstOrDefault(address => address.AddressFamily == other && !address.IsIPv6LinkLocal);
            return new AddressPair(primary.ToString(), second?.ToString() ?? "");
        }
        return primary.ToString();
    }
}
