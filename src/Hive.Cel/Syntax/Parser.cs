using Hive.Cel.Expressions;
using Hive.Cel.Functions;

namespace Hive.Cel.Syntax;

/// <summary>Parses an expression. Stops at the first error.</summary>
internal sealed class Parser
{
    /// <summary>Maximum nesting depth. Needed because .NET cannot recover from a stack overflow.</summary>
    public const int Depth = 200;

    private static readonly string[][] Operators = [["<", "<=", ">", ">=", "==", "!=", "in"], ["+", "-"], ["*", "/", "%"]];
    private static readonly string[] Reserved =
    [
        "as", "break", "const", "continue", "else", "for", "function", "if", "import", "let", "loop", "package", "namespace", "return",
        "var", "void", "while",
    ];

    private readonly Lexer _lexer;
    private readonly Action<int, string> _object;
    private readonly FunctionTable _functions;
    private Token _token;
    private int _depth;

    private Parser(string source, FunctionTable functions, Action<int, string> objectTo)
    {
        (_lexer, _functions, _object) = (new Lexer(source), functions, objectTo);
        _token = _lexer.Next();
    }

    /// <summary>Null with an error if the text is not a valid expression.</summary>
    /// <param name="objectTo">Gets the syntax that Hive reads but Kubernetes does not.</param>
    public static (Expression? Read, (int Position, string Message)? Error) Parse(
        string source, FunctionTable functions, Action<int, string> objectTo)
    {
        var parser = new Parser(source, functions, objectTo);
        Expression read = parser.ReadExpression();
        if (parser._token.Kind != TokenKind.End) parser.Unexpected();
        var error = parser._lexer.Error ?? parser._error;
        return (error is null ? read : null, error);
    }

    private (int Position, string Message)? _error;

    private Expression ReadExpression()
    {
        if (++_depth > Depth) return Fail(_token.Position, $"the expression is nested more than {Depth} levels deep");
        Expression condition = Logical("||", () => Logical("&&", () => Binary(0)));
        if (_token.Is("?"))
        {
            int at = Advance().Position;
            Expression then = Logical("||", () => Logical("&&", () => Binary(0)));
            Expect(":");
            condition = new Conditional(at, condition, then, ReadExpression());
        }
        _depth--;
        return condition;
    }

    private Expression Logical(string symbol, Func<Expression> operand)
    {
        Expression first = operand();
        if (!_token.Is(symbol)) return first;
        int at = _token.Position;
        var operands = new List<Expression> { first };
        while (_token.Is(symbol))
        {
            Advance();
            operands.Add(operand());
        }
        return new Logical(at, symbol == "&&", operands);
    }

    private Expression Binary(int level)
    {
        if (level == Operators.Length) return Unary();
        Expression left = Binary(level + 1);
        int chained = 0;
        while (_token.Kind == TokenKind.Symbol && Operators[level].Contains(_token.Text))
        {
            // Each operator increases the nesting of everything before it.
            if (++chained > Depth) return Fail(_token.Position, $"more than {Depth} operators in a row");
            Token symbol = Advance();
            left = Call(symbol.Position, symbol.Text == "in" ? "@in" : $"_{symbol.Text}_", null, [left, Binary(level + 1)]);
        }
        return left;
    }

    private Expression Unary()
    {
        if (!_token.Is("!") && !_token.Is("-")) return Member();
        Token symbol = Advance();
        if (symbol.Text == "-" && _token is { Kind: TokenKind.Literal, Value: ulong magnitude } && !_token.Text.EndsWith('u'))
        {
            if (magnitude > 1UL + long.MaxValue) return Fail(symbol.Position, "invalid int literal");
            Advance();
            return Members(new Literal(symbol.Position, unchecked(-(long)magnitude)));
        }
        if (symbol.Text == "-" && _token is { Kind: TokenKind.Literal, Value: double real })
        {
            Advance();
            return Members(new Literal(symbol.Position, -real));
        }
        if (++_depth > Depth) return Fail(_token.Position, $"the expression is nested more than {Depth} levels deep");
        Expression operand = Unary();
        _depth--;
        return Call(symbol.Position, symbol.Text == "!" ? "!_" : "-_", null, [operand]);
    }

    private Expression Member() => Members(Primary());

    private Expression Members(Expression value)
    {
        for (int chained = 0; ; chained++)
        {
            if (chained > Depth) return Fail(_token.Position, $"more than {Depth} selections in a row");
            if (_token.Is("."))
            {
                int at = Advance().Position;
                bool optional = Take("?");
                if (_token.Kind is not (TokenKind.Identifier or TokenKind.QuotedIdentifier) && _token.Text != "in") return Unexpected();
                Token name = Advance();
                if (name.Kind != TokenKind.Identifier) _object(name.Position, $"Syntax error: unsupported field name '{name.Text}'");
                value = !optional && name.Kind == TokenKind.Identifier && _token.Is("(")
                    ? Method(at, value, name)
                    : new Select(at, value, name.Text, optional);
            }
            else if (_token.Is("["))
            {
                int at = Advance().Position;
                bool optional = Take("?");
                Expression index = ReadExpression();
                Expect("]");
                value = Call(at, optional ? "_[?_]" : "_[_]", null, [value, index]);
            }
            else if (_token.Is("{") && value.Path is { } typeName)
            {
                int at = Advance().Position;
                value = new MessageLiteral(at, typeName, Entries("}", Field));
            }
            else
            {
                return value;
            }
        }
    }

    private Expression Method(int at, Expression target, Token name)
    {
        List<Expression> arguments = Arguments();
        if (target is Identifier space && _functions.Has($"{space.Name}.{name.Text}"))
        {
            return Call(at, $"{space.Name}.{name.Text}", null, arguments);
        }
        if (target is Identifier { Name: "cel" } && name.Text == "bind" && arguments.Count == 3) return Binding(at, arguments);
        if (Comprehension.IsMacro(name.Text, arguments.Count))
        {
            if (name.Text == "existsOne" && arguments.Count == 2) _object(at, Checker.Undeclared(name.Text));
            return Comprehension.Of(at, target, name.Text, arguments, out (int Position, string Message)? wrong)
                ?? Fail(wrong!.Value.Position, wrong.Value.Message);
        }
        return Call(at, name.Text, target, arguments);
    }

    /// <summary><c>cel.bind(name, value, result)</c>. Kubernetes has it only in selectors of devices.</summary>
    private Expression Binding(int at, List<Expression> arguments)
    {
        _object(at, Checker.Undeclared("cel"));
        Expression value = Call(at, "optional.of", null, [arguments[1]]);
        return Comprehension.Of(at, value, "optMap", [arguments[0], arguments[2]], out (int Position, string Message)? wrong) is { } result
            ? Call(at, "value", result, [])
            : Fail(wrong!.Value.Position, wrong.Value.Message);
    }

    private Expression Primary()
    {
        Token token = _token;
        switch (token)
        {
            case { Kind: TokenKind.Literal }:
                Advance();
                if (token.Value is not ulong number || token.Text.EndsWith('u')) return new Literal(token.Position, token.Value);
                return number <= long.MaxValue ? new Literal(token.Position, (long)number) : Fail(token.Position, "invalid int literal");
            case { Kind: TokenKind.Identifier }:
                Advance();
                if (Reserved.Contains(token.Text)) _object(token.Position, $"reserved identifier: {token.Text}");
                return _token.Is("(") ? Global(token) : new Identifier(token.Position, token.Text);
            case { Kind: TokenKind.Symbol, Text: "." }:
                Advance();
                return _token.Kind == TokenKind.Identifier ? Primary() : Unexpected();
            case { Kind: TokenKind.Symbol, Text: "(" }:
                Advance();
                Expression inner = ReadExpression();
                Expect(")");
                return inner;
            case { Kind: TokenKind.Symbol, Text: "[" }:
                Advance();
                return new ListLiteral(token.Position, Entries("]", () => (Take("?"), ReadExpression())));
            case { Kind: TokenKind.Symbol, Text: "{" }:
                Advance();
                return new MapLiteral(token.Position, Entries("}", Pair));
            default:
                return Unexpected();
        }
    }

    private Expression Global(Token name)
    {
        List<Expression> arguments = Arguments();
        if (name.Text != "has") return Call(name.Position, name.Text, null, arguments);
        return arguments is [Select { IsOptional: false } field]
            ? new Presence(name.Position, field)
            : Fail(name.Position, "invalid argument to has() macro");
    }

    private (bool Optional, Expression Key, Expression Value) Pair()
    {
        bool optional = Take("?");
        Expression key = ReadExpression();
        Expect(":");
        return (optional, key, ReadExpression());
    }

    private (bool Optional, Expression Key, Expression Value) Field()
    {
        bool optional = Take("?");
        if (_token.Kind != TokenKind.Identifier) Unexpected();
        Token name = Advance();
        Expect(":");
        return (optional, new Literal(name.Position, name.Text), ReadExpression());
    }

    private List<Expression> Arguments()
    {
        Expect("(");
        return Entries(")", ReadExpression);
    }

    private List<T> Entries<T>(string end, Func<T> read)
    {
        var entries = new List<T>();
        while (!_token.Is(end) && _token.Kind != TokenKind.End)
        {
            entries.Add(read());
            if (!Take(",")) break;
            if (_token.Is(")")) _object(_token.Position, "Syntax error: unexpected ')'");
        }
        Expect(end);
        return entries;
    }

    private Call Call(int at, string name, Expression? target, List<Expression> arguments) =>
        new(at, name, target, arguments, _functions.Find(name, target is not null));

    private Token Advance()
    {
        Token taken = _token;
        _token = _error is null ? _lexer.Next() : new Token(TokenKind.End, taken.Position, "<EOF>");
        return taken;
    }

    private bool Take(string symbol)
    {
        if (!_token.Is(symbol)) return false;
        Advance();
        return true;
    }

    private void Expect(string symbol)
    {
        if (!Take(symbol)) Fail(_token.Position, $"Syntax error: found '{_token.Text}' where '{symbol}' is expected");
    }

    private Literal Unexpected() => Fail(_token.Position, $"Syntax error: unexpected '{_token.Text}'");

    private Literal Fail(int position, string message)
    {
        _error ??= (position, message);
        _token = new Token(TokenKind.End, position, "<EOF>");
        return new Literal(position, null);
    }
}
